#include "retention/emptied_tenants.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <random>

using streamld::retention::emptiness_scan;
using streamld::store::offset_t;
using streamld::store::row_lifetime;

namespace {

/// A table and its events. The time of an event is its sequence number.
struct modelled_tenant {
    void write(int key, bool is_tombstone) {
        const offset_t offset = std::ssize(events) + 1;
        const auto replaced = rows.extract(key);
        if (replaced)
            events.at(static_cast<std::size_t>(replaced.mapped() - 1)).replaced_by = offset;
        if (!is_tombstone) rows[key] = offset;
        if (replaced && rows.empty()) empty_points.push_back(offset);
        events.push_back({offset, offset, is_tombstone ? 0 : streamld::store::offset_max});
    }

    emptiness_scan::stop read_page(emptiness_scan& scan, offset_t cutoff, std::size_t limit) const {
        const auto rest = std::span(events).subspan(static_cast<std::size_t>(scan.after));
        return scan.advance(rest.first(std::min(limit, rest.size())), cutoff, rest.size() >= limit);
    }

    std::map<int, offset_t> rows;
    std::vector<row_lifetime> events;
    std::vector<offset_t> empty_points{0};
};

} // namespace

BOOST_AUTO_TEST_SUITE(retention_emptied_tenants)

BOOST_AUTO_TEST_CASE(a_scan_finds_the_last_old_point_without_rows_and_reads_each_event_once) {
    for (unsigned seed = 0; seed < 200; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        std::mt19937 chance(seed);
        const auto below = [&](unsigned end) { return static_cast<int>(chance() % end); };
        modelled_tenant tenant;
        emptiness_scan scan;
        offset_t cutoff = 0;
        for (int round = 0; round < 50; ++round) {
            for (int more = below(12); more > 0; --more)
                tenant.write(below(1 + seed % 5), below(2) == 0);
            cutoff = std::max(cutoff, std::ssize(tenant.events) - below(8));
            if (below(10) == 0) scan = {}; // The gateway forgets the tenant.

            const std::size_t limit = 1 + chance() % 6;
            while (tenant.read_page(scan, cutoff, limit) == emptiness_scan::stop::limit) {
            }

            const auto young = std::ranges::upper_bound(tenant.empty_points, cutoff);
            BOOST_REQUIRE_EQUAL(scan.empty_at, *std::prev(young));
            BOOST_REQUIRE_EQUAL(scan.events_read, scan.after);
        }
    }
}

BOOST_AUTO_TEST_CASE(a_scan_stops_at_the_oldest_current_row) {
    modelled_tenant tenant;
    for (int key = 0; key < 100; ++key)
        tenant.write(key, false);
    tenant.write(0, true);
    emptiness_scan scan;

    BOOST_TEST((tenant.read_page(scan, 1000, 16) == emptiness_scan::stop::current_row));
    BOOST_TEST(scan.events_read == 1);
}

BOOST_AUTO_TEST_SUITE_END()
