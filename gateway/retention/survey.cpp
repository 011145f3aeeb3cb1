#include "retention/survey.hpp"

#include <utility>

namespace streamld::retention {

namespace {

// These limit the time for which large streams delay the next batch.
constexpr int size_queries_max = 4;
constexpr store::offset_t query_sizes_max = 16'384;

} // namespace

boost::asio::awaitable<std::vector<surveyed_stream>> survey::read(
    const rule_table& rules,
    std::vector<std::string> names,
    std::int64_t now,
    store::deadline_t deadline
) {
    std::vector<surveyed_stream> streams;
    std::vector<store::ruled_stream> wanted;
    for (std::string& name : names) {
        const auto by = rules.rule_for(name);
        if (!by || !by->rule.bytes) meters_.erase(name);
        if (!by) continue;
        streams.emplace_back().by = *by;
        wanted.push_back({std::move(name), by->rule});
    }
    if (wanted.empty()) co_return streams;

    auto states = co_await store_.inspect(std::move(wanted), now, deadline);
    for (std::size_t i = 0; i < streams.size(); ++i) {
        if (!states[i].info.bounds.exists) meters_.erase(states[i].info.stream);
        streams[i].found = {std::move(states[i])};
        if (streams[i].by.rule.bytes) streams[i].sizes = measurement::partial;
    }
    std::erase_if(streams, [](const auto& each) { return !each.found.info.bounds.exists; });
    for (int queries = 0; queries < size_queries_max; ++queries)
        co_await measure(streams, deadline);
    co_return streams;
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
        if (stream.sizes != measurement::partial) continue;
        byte_meter& meter = meter_of(stream);
        const auto range = meter.question(stream.found.info.bounds);
        stream.found.excess_through = meter.excess_through();
        if (!range) stream.sizes = measurement::complete;
        if (!range || total >= query_sizes_max) continue;
        total += range->through - range->after;
        measured.push_back(&stream);
        ranges.push_back({stream.found.info.stream, range->after, range->through});
    }
    if (ranges.empty()) co_return;

    const auto sizes = co_await store_.read_sizes(ranges, deadline);
    for (std::size_t i = 0; i < ranges.size(); ++i) {
        if (std::ssize(sizes[i]) == ranges[i].through - ranges[i].after)
            meter_of(*measured[i]).take({ranges[i].after, ranges[i].through}, sizes[i]);
        else
            measured[i]->sizes = measurement::outdated;
    }
}

} // namespace streamld::retention
