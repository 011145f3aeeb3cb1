// Whatever limits cut its reads short, a plan must yield each event once, in the journal's order.

#include "hub/pattern/scan_plan.hpp"

#include <boost/test/unit_test.hpp>

#include <map>
#include <random>

BOOST_AUTO_TEST_SUITE(hub_pattern_scan_plan)

namespace store = streamld::store;
using store::offset_t;
using scanned_events = std::vector<std::pair<std::int64_t, offset_t>>; // Positions and numbers.

/// Every third event has the key "k".
struct scanned_store {
    std::mt19937 random;
    std::map<std::string, store::stream_bounds> streams = {};
    std::vector<store::journal_entry> entries = {};
    std::string key = {};

    std::size_t up_to(std::size_t most) { return 1 + random() % most; }

    explicit scanned_store(unsigned seed) : random(seed), key(seed % 3 == 0 ? "k" : "") {
        for (std::int64_t position = 1; position <= 200; ++position) {
            const std::string name = std::to_string(up_to(7));
            store::stream_bounds& bounds = streams[name];
            bounds.epoch = "e";
            const offset_t after = bounds.head;
            bounds.head += static_cast<offset_t>(up_to(position % 20 == 0 ? 60 : 2));
            entries.push_back({position, store::journal_kind::events, name, "e", after, bounds.head}
            );
        }
        streams["1"].horizon = streams["1"].head / 2;
        if (seed % 2 == 0) streams["2"].epoch = "recreated";
    }

    [[nodiscard]] bool has(const std::string& stream, offset_t offset) const {
        return offset > streams.at(stream).horizon && (key.empty() || offset % 3 == 0);
    }

    [[nodiscard]] scanned_events all_events() const {
        scanned_events all;
        for (const store::journal_entry& entry : entries)
            for (offset_t offset = entry.after + 1; offset <= entry.through; ++offset)
                if (streams.at(entry.stream).epoch == entry.epoch && has(entry.stream, offset))
                    all.emplace_back(entry.position, offset);
        return all;
    }

    /// A limit of bytes can end each page early, and omit the last pages.
    std::vector<store::event_page> read(const std::vector<store::read_request>& requests) {
        std::vector<store::event_page> pages;
        for (const store::read_request& request : requests) {
            store::event_page& page = pages.emplace_back();
            page.bounds = streams.at(request.stream);
            const std::size_t events_max = up_to(8) == 1 ? 1 : request.events_max;
            for (page.scanned = request.after;
                 page.scanned < request.through && page.events.size() < events_max;)
                if (has(request.stream, ++page.scanned)) page.events.push_back({page.scanned});
            if (up_to(10) == 1) break;
        }
        return pages;
    }
};

BOOST_AUTO_TEST_CASE(slices_have_each_event_once_and_in_order) {
    streamld::hub_limits limits;
    limits.page_events_max = 5;
    for (unsigned seed = 0; seed < 300; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        scanned_store log(seed);
        streamld::journal_slice state;
        state.scanned = {200};
        streamld::scan_plan plan(state, log.entries);
        const scanned_events expected = log.all_events();
        scanned_events found;
        bool is_outdated = false;

        for (int slices = 0; !plan.is_finished(); ++slices) {
            BOOST_TEST_REQUIRE(slices < 1000);
            const store::read_request model{.events_max = log.up_to(100), .key = log.key};
            const auto slice = plan.join(log.read(plan.plan_reads(log.up_to(100), model)), limits);
            is_outdated |= slice.is_outdated;
            for (const streamld::scanned_entry& entry : slice.entries) {
                BOOST_TEST_REQUIRE(entry.events.size() <= limits.page_events_max);
                for (const store::event_view& event : entry.events)
                    found.emplace_back(entry.position, event.offset);
            }
            // A scan that restarts at the slice's end must get exactly the other events.
            const auto is_passed = [&](const auto& event) {
                return streamld::journal_place{event.first, event.second} <= slice.scanned;
            };
            BOOST_TEST_REQUIRE(std::ranges::count_if(expected, is_passed) == std::ssize(found));
        }

        BOOST_TEST_REQUIRE((found == expected));
        BOOST_TEST(is_outdated == (seed % 2 == 0));
    }
}

BOOST_AUTO_TEST_SUITE_END()
