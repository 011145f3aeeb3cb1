#include "store/capture/history.hpp"

#include "store/capture/columns.hpp"
#include "store/requests.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include <algorithm>
#include <thread>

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
    const auto compare = [&] { return db.compare_rows(plan, comparison_depth::tenants); };
    const std::string& former = earlier.key.back();
    if (plan.tenant_column == former) {
        const bool is_traced =
            earlier.identity == column_identity::traced && earlier.table == plan.table.name;
        const auto present = earlier.present_names.find(former);
        if (is_traced && (present == earlier.present_names.end() || present->second == former))
            return true;
        return !compare().have_most_moved();
    }
    // A renamed column has a new name, and leaves every row in its stream.
    if (has_name(earlier.all_columns(), plan.tenant_column)) return false;
    const row_comparison rows = compare();
    if (rows.moved > 0 || (rows.stayed == 0 && rows.published > 0)) return false;
    if (!has_name(plan.table.columns, former)) return true;
    plan.tenant_column = former;
    return compare().moved > 0; // Another column has taken the former name.
}

/// Whether the streams may have published rows that fail the plan's conditions. A condition whose
/// column was renamed is not new.
bool adds_condition(capture_database& db, const capture_plan& plan) {
    if (!plan.sets_conditions || plan.conditions.empty()) return false;
    bool is_remembered = false;
    for (const capture_record& record : db.records()) {
        if (!plan.streams().contains(record.stream)) continue;
        is_remembered = true;
        capture_conditions earlier;
        for (const auto& [column, value] : record.conditions) {
            const auto renamed = record.present_names.find(column);
            earlier[renamed == record.present_names.end() ? column : renamed->second] = value;
        }
        if (!std::ranges::includes(earlier, plan.conditions)) return true;
    }
    const target_stream target = db.inspect_stream(plan.streams());
    return !is_remembered && target.has_events && !target.was_filtered;
}

/// Describes what the plan hides and earlier events can contain, or returns an empty string.
std::string find_withdrawn_data(capture_database& db, const capture_plan& plan) {
    if (const auto columns = find_withdrawn_columns(db, plan).hidden; !columns.empty())
        return (columns.size() == 1 ? "the column " : "the columns ") + selection_of(columns);
    return adds_condition(db, plan) ? "rows that fail the new conditions" : "";
}

/// Runs the operation that `call` returns for each stream, then `finish`, and closes the engine.
template <class Call>
void for_each_stream(
    backend& log,
    const stream_range& streams,
    Call call,
    const std::function<void()>& finish = [] {}
) {
    constexpr std::size_t concurrent_calls = 64; // They can share a commit.
    boost::asio::io_context loop;
    const auto start = [&loop](auto operation) {
        return boost::asio::co_spawn(loop, std::move(operation), boost::asio::use_future);
    };
    const auto wait = [&loop](auto future) {
        loop.restart();
        loop.run();
        return future.get();
    };
    try {
        for (std::string after;;) {
            const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(5);
            const auto page =
                wait(start(log.streams(streams.low, after, concurrent_calls, deadline)));
            std::vector<decltype(start(call(page.front(), deadline)))> results;
            for (const stream_info& each : page)
                if (streams.contains(each.stream)) results.push_back(start(call(each, deadline)));
            if (results.empty()) break;
            for (auto& result : results)
                wait(std::move(result));
            after = page.back().stream;
        }
        finish();
    } catch (...) {
        wait(start(log.close()));
        throw;
    }
    wait(start(log.close()));
}

/// One trim purges a limited number of tombstones.
boost::asio::awaitable<void>
keep_current_rows(backend& log, stream_info stream, deadline_t deadline) {
    const trim_request request{
        .stream = stream.stream,
        .through = stream.bounds.head,
        .keep_latest = true,
        .tombstone_age = 0};
    for (offset_t purged = -1; purged != stream.bounds.purged_through;) {
        purged = stream.bounds.purged_through;
        const trim_outcome outcome = co_await log.trim(request, deadline);
        stream = outcome.info;
    }
}

/// A trim only hides events. An open engine removes their rows in the background.
void wait_for_sweeps(capture_database& db, const job_watch& watch) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::hours(1);
    for (auto awaited = db.pending_sweeps(); !awaited.empty();) {
        if (std::chrono::steady_clock::now() > deadline)
            throw error(errc::busy, "the deleted events are still in the database; try again");
        report(watch, {});
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
        auto pending = db.pending_sweeps();
        std::ranges::sort(pending);
        std::erase_if(awaited, [&](auto id) { return !std::ranges::binary_search(pending, id); });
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
                   " may have filled them from another table or column";
    }
    // An export has the streams, but no record of their capture.
    if (is_continued || !db.compare_rows(plan, comparison_depth::tenants).have_most_moved())
        return {};
    return "most of their rows do not match the column '" + plan.tenant_column + "'";
}

bool must_drop_history(
    capture_database& db, const capture_plan& plan, const capture_request& request
) {
    if (request.history != history_choice::automatic)
        return request.history == history_choice::drop;
    std::string withdrawn = find_withdrawn_data(db, plan);
    std::string obstacle = "a script cannot know what else needs them";
    if (!request.is_dry_run) {
        if (!db.inspect_stream(plan.streams()).exists) return false;
        const history_use use = db.inspect_history(plan);
        if (withdrawn.empty() && use.is_being_dropped)
            withdrawn = "what an interrupted command hid";
        if (use.has_default_rule && use.consumer.empty()) return !withdrawn.empty();
        obstacle = use.consumer.empty() ? "their retention rule is not the default"
                                        : "the consumer '" + use.consumer + "' may need them";
    }
    if (withdrawn.empty()) return false;
    refuse_capture(
        "the earlier events of '" + plan.stream + "' contain " + withdrawn + ", and " + obstacle +
        "; add --drop-history to delete them, or --keep-history to leave them readable"
    );
}

void delete_streams(std::unique_ptr<backend> log, const stream_range& streams) {
    for_each_stream(*log, streams, [&log](const stream_info& each, deadline_t deadline) {
        return log->delete_stream({.stream = each.stream}, deadline);
    });
}

std::vector<std::string> erase_history(
    capture_database& db,
    std::unique_ptr<backend> log,
    const stream_range& streams,
    const job_watch& watch
) {
    std::vector<std::string> closed;
    const auto compact = [&](const stream_info& each, deadline_t deadline) {
        if (each.bounds.is_closed) closed.push_back(each.stream);
        return keep_current_rows(*log, each, deadline);
    };
    for_each_stream(*log, streams, compact, [&] { wait_for_sweeps(db, watch); });
    db.erase_remnants(streams);
    return closed;
}

} // namespace streamld::store
