#include "retention/survey.hpp"

#include "store/backend/log_reader.hpp"

#include <algorithm>
#include <utility>

namespace streamld::retention {

namespace {

// These limit the time for which large streams delay the next batch.
constexpr int size_queries_max = 4;
constexpr store::offset_t query_sizes_max = 16'384;
constexpr store::offset_t query_times_max = 16'384;
// Each stream of a batch can scan this many old events. A shorter scan is cheap to repeat.
constexpr store::offset_t short_age_scan = 64;

std::optional<std::int64_t> cutoff_of(const store::retention_rule& rule, std::int64_t now) {
    return rule.age ? std::optional(now - *rule.age * 1000) : std::nullopt;
}

} // namespace

boost::asio::awaitable<std::vector<surveyed_stream>> survey::read(
    const rule_table& rules,
    std::vector<std::string> names,
    std::int64_t now,
    store::deadline_t deadline
) {
    std::vector<surveyed_stream> streams;
    std::vector<store::ruled_stream> wanted;
    const auto age_scan_max = std::max(short_age_scan, query_times_max / (std::ssize(names) + 1));
    for (std::string& name : names) {
        const auto by = rules.rule_for(name);
        const auto old_through =
            resume_age_scan(name, by ? cutoff_of(by->rule, now) : std::nullopt);
        if (!by || !by->rule.bytes) meters_.erase(name);
        if (!by) continue;
        streams.emplace_back().by = *by;
        wanted.push_back({std::move(name), by->rule, old_through, age_scan_max});
    }
    if (wanted.empty()) co_return streams;

    auto states = co_await store_.inspect(std::move(wanted), now, deadline);
    for (std::size_t i = 0; i < streams.size(); ++i) {
        if (!states[i].info.bounds.exists) {
            meters_.erase(states[i].info.stream);
            age_scans_.erase(states[i].info.stream);
        }
        streams[i].found = {std::move(states[i])};
        if (streams[i].by.rule.bytes) streams[i].progress = measurement::partial;
    }
    std::erase_if(streams, [](const auto& each) { return !each.found.info.bounds.exists; });
    for (int queries = 0; queries < size_queries_max; ++queries)
        co_await measure(streams, deadline);
    for (surveyed_stream& stream : streams)
        if (const auto cutoff = cutoff_of(stream.by.rule, now)) record_age_scan(stream, *cutoff);
    co_return streams;
}

/// Returns the event after which the scan begins. A longer age, or a clock that was set back, gives
/// an earlier cutoff and restarts the scan.
store::offset_t
survey::resume_age_scan(const std::string& stream, std::optional<std::int64_t> cutoff) {
    const auto known = age_scans_.find(stream);
    if (known == age_scans_.end()) return 0;
    if (cutoff && *cutoff >= known->second.cutoff) return known->second.old_through;
    age_scans_.erase(known);
    return 0;
}

/// Remembers a scan that is unfinished, or whose events cannot be trimmed yet. An unfinished scan
/// reports no old events, so that the stream is trimmed only once.
void survey::record_age_scan(surveyed_stream& stream, std::int64_t cutoff) {
    findings& found = stream.found;
    const store::stream_bounds& bounds = found.info.bounds;
    const auto known = age_scans_.extract(found.info.stream);
    const bool is_valid = !known || known.mapped().epoch == bounds.epoch;
    const bool is_finished = found.old_through >= bounds.head || found.next_event_at >= cutoff;
    // Only later is it known how far the consumers of patterns have come.
    const auto handled = found.has_pattern_consumers ? bounds.horizon : found.handled_through;
    const bool is_held_back =
        found.old_through - std::min(handled, found.before_snapshot) >= short_age_scan;
    if (is_valid && (!is_finished || is_held_back))
        age_scans_[found.info.stream] = {bounds.epoch, cutoff, found.old_through};
    if (is_valid && is_finished) return;
    found.old_through = 0;
    stream.progress = measurement::partial;
}

byte_meter& survey::meter_of(const surveyed_stream& stream) {
    const store::stream_info& info = stream.found.info;
    const std::int64_t bytes_max = *stream.by.rule.bytes;
    stream_meter& known = meters_[info.stream];
    if (known.epoch != info.bounds.epoch || known.bytes_max != bytes_max)
        known = {info.bounds.epoch, bytes_max, byte_meter(bytes_max)};
    return known.meter;
}

/// Advances the partial measurements with at most one query.
boost::asio::awaitable<void>
survey::measure(std::span<surveyed_stream> streams, store::deadline_t deadline) {
    std::vector<surveyed_stream*> measured;
    std::vector<store::size_request> ranges;
    store::offset_t total = 0;
    for (surveyed_stream& stream : streams) {
        if (stream.progress != measurement::partial) continue;
        byte_meter& meter = meter_of(stream);
        const auto range = meter.question(stream.found.info.bounds);
        stream.found.excess_through = meter.excess_through();
        if (!range) stream.progress = measurement::complete;
        if (!range || total >= query_sizes_max) continue;
        total += range->through - range->after;
        measured.push_back(&stream);
        ranges.push_back({stream.found.info.stream, range->after, range->through});
    }
    if (ranges.empty()) co_return;

    const auto sizes = co_await log_.read_sizes(ranges, deadline);
    for (std::size_t i = 0; i < ranges.size(); ++i) {
        if (std::ssize(sizes[i]) == ranges[i].through - ranges[i].after)
            meter_of(*measured[i]).take({ranges[i].after, ranges[i].through}, sizes[i]);
        else
            measured[i]->progress = measurement::outdated;
    }
}

} // namespace streamld::retention
