#include "store/common/capture_history.hpp"

#include "store/common/capture_columns.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include <algorithm>

namespace streamld::store {

namespace {

/// While the earlier table exists, only a table with at least half of its other columns replaces
/// it. Two primary keys can have the same name and identify different things.
bool continues_table(
    capture_database& db, const capture_record& earlier, const capture_plan& plan
) {
    if (earlier.table == plan.table.name || !db.find_table(earlier.table)) return true;
    if (plan.tenant_column != earlier.key.back() ||
        plan.table.key == std::vector{plan.tenant_column})
        return false;
    std::vector<std::string> others = earlier.all_columns();
    std::erase_if(others, [&](const std::string& name) { return has_name(earlier.key, name); });
    const auto is_present = [&](const std::string& name) {
        return has_name(plan.table.columns, name);
    };
    return 2 * std::ranges::count_if(others, is_present) >= std::ssize(others);
}

/// No catalog identifies a column after a rebuild, so the names and the rows must decide.
bool continues_column(capture_database& db, const capture_record& earlier, capture_plan plan) {
    const std::string& former = earlier.key.back();
    if (plan.tenant_column == former) {
        if (earlier.identity == column_identity::same) return true;
        if (earlier.identity == column_identity::changed && db.count_routes(plan).have_most_moved())
            return false;
        return find_former_tenant_column(db, plan).empty();
    }
    // A renamed column has a new name, and leaves every row in its stream.
    if (has_name(earlier.all_columns(), plan.tenant_column)) return false;
    const route_counts routes = db.count_routes(plan);
    if (routes.moved > 0 || (routes.same == 0 && routes.deleted > 0)) return false;
    if (!has_name(plan.table.columns, former)) return true;
    plan.tenant_column = former;
    return db.count_routes(plan).moved > 0; // Another column has taken the former name.
}

std::vector<std::string> trim_each(
    boost::asio::io_context& loop, engine& log, const stream_range& streams, bool keeps_rows
) {
    constexpr std::size_t concurrent_trims = 64; // They can share a commit.
    const auto start = [&loop](auto call) {
        return boost::asio::co_spawn(loop, std::move(call), boost::asio::use_future);
    };
    std::vector<std::string> closed;
    for (std::string after;;) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(5);
        auto listing = start(log.streams(streams.low, after, concurrent_trims, deadline));
        loop.run();
        loop.restart();
        std::vector<std::future<trim_outcome>> trims;
        for (const stream_info& each : listing.get()) {
            if (!streams.contains(each.stream)) break;
            if (each.bounds.is_closed) closed.push_back(each.stream);
            trim_request trim{
                .stream = each.stream, .through = each.bounds.head, .keep_latest = keeps_rows};
            trims.push_back(start(log.trim(std::move(trim), deadline)));
            after = each.stream;
        }
        if (trims.empty()) return closed;
        loop.run();
        loop.restart();
        for (auto& trim : trims)
            trim.get();
    }
}

} // namespace

std::string find_foreign_history(capture_database& db, const capture_plan& plan) {
    const stream_range streams = plan.streams();
    if (!plan.is_template() || !db.inspect_stream(streams).exists) return {};
    std::vector<capture_record> records = db.records();
    // An installation deletes the other records of its prefix, but earlier releases kept them.
    if (std::ranges::count(records, plan.stream, &capture_record::stream) > 0)
        std::erase_if(records, [&](const capture_record& each) {
            return each.stream != plan.stream;
        });
    bool is_continued = false;
    for (const capture_record& earlier : records) {
        const bool is_template = earlier.key.size() > 1 && earlier.stream.ends_with('}');
        const stream_range filled = stream_range::of(earlier.stream, is_template);
        const bool overlaps = filled.contains(streams.low) ||
                              (streams.contains(filled.low) && db.inspect_stream(filled).exists);
        if (!overlaps) continue;
        is_continued = filled == streams && continues_table(db, earlier, plan) &&
                       continues_column(db, earlier, plan);
        if (!is_continued)
            return "the capture '" + earlier.stream + "' of " + earlier.table +
                   " has filled them from another table or column";
    }
    // An export has the streams, but no record of their capture.
    if (is_continued || !db.count_routes(plan).have_most_moved()) return {};
    return "most of their rows do not match the column '" + plan.tenant_column + "'";
}

std::vector<std::string> trim_streams(engine& log, const stream_range& streams, bool keeps_rows) {
    boost::asio::io_context loop;
    std::vector<std::string> closed;
    std::exception_ptr failure;
    try {
        closed = trim_each(loop, log, streams, keeps_rows);
    } catch (...) {
        failure = std::current_exception();
    }
    auto closing = boost::asio::co_spawn(loop, log.close(), boost::asio::use_future);
    loop.run();
    if (failure) std::rethrow_exception(failure);
    closing.get();
    return closed;
}

} // namespace streamld::store
