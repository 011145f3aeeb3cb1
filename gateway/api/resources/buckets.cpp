// GET /streams/{s}/buckets and GET /events/buckets: a range, reduced to buckets of time
// (docs/reference/buckets.md).

#include "api/exchange/answers.hpp"
#include "api/exchange/memory.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/http_reads/compression.hpp"
#include "api/http_reads/page.hpp"
#include "api/http_reads/responses.hpp"
#include "api/read/bounded_read.hpp"
#include "api/read/gap_answer.hpp"
#include "base/json_string.hpp"
#include "base/moment.hpp"
#include "base/time_slice.hpp"
#include "base/units.hpp"
#include "base/utc_time.hpp"
#include "buckets/bucket_reader.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

// The memory of a bucket during the scan, and while the table and the text both exist.
constexpr std::size_t table_bucket_bytes = 160;
constexpr std::size_t response_bucket_bytes = 400;

constexpr int series_max = 200; // For each field.

struct sample_query : sample_selection {
    time_period period = {};
    std::size_t groups_max = 0;
    bool may_omit_groups = false;
};

/// The distinct values of `field`, `by` or `time`.
std::vector<std::string> read_selectors(const parameters& query, const std::string& name) {
    constexpr std::size_t count_max = 8;
    constexpr std::size_t bytes_max = 256;
    std::vector<std::string> selectors;
    for (std::string& text : query.all(name)) {
        const bool is_word = name == "by" && (text == "key" || text == "stream");
        if (!is_word &&
            !(is_json_pointer(text) && text.size() <= bytes_max && store::is_utf8(text)))
            throw problem(
                kind::invalid_parameter,
                '`' + name + (name == "by" ? "` must be `key`, `stream` or" : "` must be") +
                    " a JSON Pointer of at most 256 bytes, which starts with a slash, as in "
                    "/cpu/load"
            );
        if (std::ranges::count(selectors, text) == 0) selectors.push_back(std::move(text));
        if (selectors.size() > count_max)
            throw problem(kind::invalid_parameter, '`' + name + "` can have at most 8 values");
    }
    return selectors;
}

std::optional<std::int64_t>
read_count(const parameters& query, const std::string& name, int least, int most) {
    const std::string* const text = query.find(name);
    if (text == nullptr) return std::nullopt;
    if (const auto count = parse_offset(*text); count >= least && count <= most) return count;
    throw problem(
        kind::invalid_parameter,
        '`' + name + "` must be a number from " + std::to_string(least) + " to " +
            std::to_string(most)
    );
}

/// Unlike the time of storage, a time in a payload can be before 1970.
std::optional<std::int64_t> read_period_bound(const parameters& query, std::string_view name) {
    const std::string* const text = query.find(name);
    if (text == nullptr) return std::nullopt;
    return read_moment(name, *text, year_0_ms);
}

sample_query read_sample_query(const parameters& query) {
    sample_query wanted{{read_selectors(query, "field"), read_selectors(query, "by"), {}}};
    for (std::string& field : read_selectors(query, "time"))
        wanted.time_field = std::move(field);
    wanted.period.since_ms = read_period_bound(query, "since").value_or(wanted.period.since_ms);
    wanted.period.until_ms = read_period_bound(query, "until").value_or(wanted.period.until_ms);
    if (wanted.period.since_ms >= wanted.period.until_ms)
        throw problem(kind::invalid_parameter, "`since` must be earlier than `until`");
    const auto limit = read_count(query, "limit", 1, series_max);
    wanted.groups_max = static_cast<std::size_t>(limit.value_or(series_max));
    wanted.may_omit_groups = limit.has_value();
    return wanted;
}

bucket_table empty_table_for(const parameters& query) {
    constexpr std::chrono::days step_max{3660};
    const auto steps = read_count(query, "steps", 2, 5000);
    const std::string* const text = query.find("step");
    if (text == nullptr) return {std::nullopt, steps.value_or(100)};
    if (steps) throw problem(kind::invalid_parameter, "specify only one of `step` and `steps`");
    const auto step = parse_duration(*text);
    if (!step || step->count() <= 0 || *step > step_max)
        throw problem(
            kind::invalid_parameter, "`step` must be a duration from 1ms to 3660d, such as 5m"
        );
    return {step->count(), 0};
}

boost::asio::awaitable<opened_read> open_period(exchange& request, const sample_query& query) {
    subscribe_request range = requested_read(request, store::start_kind::oldest);
    range.kind = read_kind::range;
    if (query.time_field) { // Any event can have a time in the period.
        range.start = {store::start_kind::oldest};
        if (range.pattern) range.pattern->after.emplace();
    } else if (range.start.kind == store::start_kind::moment) {
        // An age was parsed twice.
        range.start.value = std::max<std::int64_t>(query.period.since_ms, 0);
    }
    // The journal has no index of times, so only the range of a stream can end early.
    if (!query.time_field && !range.pattern && query.period.until_ms < present_moment()) {
        const std::vector<std::int64_t> end(1, std::max<std::int64_t>(query.period.until_ms, 0));
        const std::vector names(1, range.stream);
        const auto found = (co_await request.read(&store::log_reader::find_moments, names, end))[0];
        if (found.bounds.exists && found.offsets.front() <= found.bounds.head) {
            range.through = found.offsets.front() - 1;
            range.epoch = found.bounds.epoch;
        }
    }
    const wire_format format{framing::scanned};
    co_return co_await open_read(request, std::move(range), format);
}

/// Adds what a subscription needs to continue after the range.
void add_continuation(json_object& body, const opened_read& opened) {
    if (opened.request.pattern) {
        const journal_position& from = opened.pattern.from;
        body.text("match", opened.request.name());
        body.text("next", position_text({from.epoch, opened.pattern.head, 0, from.origins}));
    } else {
        body.text("stream", opened.request.stream).text("epoch", opened.stream.bounds.epoch);
        body.number("next", std::max(opened.stream.after, opened.stream.through));
    }
}

/// Omits a fraction of zero, because jq's `fromdate` rejects fractions.
std::string bucket_start_text(std::int64_t start_ms) {
    const std::int64_t fraction = (start_ms % 1000 + 1000) % 1000;
    std::string text = utc_time((start_ms - fraction) / 1000);
    if (const auto digits = text.find('-'); digits > 0 && digits < 4)
        text.insert(0, 4 - digits, '0');
    if (fraction != 0)
        text.insert(text.size() - 1, '.' + std::to_string(1000 + fraction).substr(1));
    return text;
}

void append_bucket(std::string& out, std::int64_t start_ms, const bucket& one, bool has_values) {
    json_object object(out);
    object.text("start", bucket_start_text(start_ms)).number("count", one.count);
    if (!has_values) return object.close();
    const auto statistic = [&one](double value) {
        return one.count > 0 ? json_number(value) : "null";
    };
    const auto value_of = [](const sample& end) {
        return end.value ? json_number(*end.value) : "null";
    };
    // The sum is rounded, so the quotient can lie slightly outside the extremes.
    const auto mean = static_cast<double>(one.sum / std::max<std::int64_t>(one.count, 1));
    object.number("nulls", one.nulls).raw("min", statistic(one.min)).raw("max", statistic(one.max));
    object.raw("mean", statistic(std::min(std::max(mean, one.min), one.max)));
    object.raw("first", value_of(one.first)).number("firstAtMs", one.first.time_ms);
    object.raw("last", value_of(one.last)).number("lastAtMs", one.last.time_ms).close();
}

boost::asio::awaitable<void>
append_series(std::string& out, const sample_query& query, const bucket_summary& summary) {
    const auto& all = summary.table().all_series();
    time_slice slice;
    for (std::size_t field = 0; field < query.series_per_group(); ++field) {
        for (const auto& group : summary.groups()) {
            const std::size_t index = group.second + field;
            if (index >= all.size() || all[index].empty()) continue;
            if (out.back() != '[') out += ',';
            json_object series(out);
            if (!query.fields.empty()) series.text("field", query.fields[field]);
            series.raw("labels", group.first).raw("buckets", "[");
            for (const auto& entry : all[index]) {
                if (out.back() != '[') out += ',';
                append_bucket(out, entry.first, entry.second, !query.fields.empty());
                if (slice.is_over()) co_await slice.yield();
            }
            out += "]}";
        }
    }
}

bucket_range range_of(const opened_read& opened, const access& rights) {
    const subscribe_request& request = opened.request;
    bucket_range range{.name = request.name(), .filter = request.view};
    if (request.pattern) {
        const pattern_opening& start = opened.pattern;
        range.epoch = start.from.epoch;
        range.granted = patterns_of(granted_streams(rights.allowed(), request));
        range.from = {start.from.place.entry, start.from.place.sequence};
        range.to = {start.head.entry, start.head.sequence};
        range.began = start.from.began;
        range.since = start.from.since;
    } else {
        range.epoch = opened.stream.bounds.epoch;
        range.from = {opened.stream.after, 0};
        range.to = {opened.stream.through, 0};
        range.may_skip_start = !opened.notice().empty();
    }
    return range;
}

boost::asio::awaitable<void>
scan_range(exchange& request, opened_read opened, bucket_reader& reader) {
    bounded_read read(request, transport::ndjson, std::move(opened), reader.output());
    bounded_read::driver drive = [&reader](subscription& source) { return reader.run(source); };
    co_await read.scan(std::move(drive));
}

problem too_many_series() {
    return {
        kind::invalid_parameter,
        "`by` gives more than " + std::to_string(series_max) +
            " series, or labels of more than 4096 bytes; add a filter, narrow the pattern, or pass "
            "`limit` to accept a result that omits series"};
}

problem too_many_buckets() {
    return {
        kind::invalid_parameter,
        "the result would have more than " + std::to_string(bucket_table::buckets_max) +
            " buckets; use a longer `step` or a shorter period, or omit `step`"};
}

/// Returns nothing if cached summaries have made an automatic step wider than the samples require.
/// It then lowers `assumed_step_max_ms` for the next attempt.
answer_t
try_summarize(exchange& request, const sample_query& query, std::int64_t& assumed_step_max_ms) {
    bucket_result result{
        {empty_table_for(request.query), query.period, query.series_per_group(), query.groups_max}};
    const bucket_summary& summary = result.summary;
    opened_read opened = co_await open_period(request, query);
    if (const auto gap = opened.gap()) co_return gap_response(*gap, false);

    net::response answer;
    answer.set("Content-Type", "application/json");
    answer.set("Cache-Control", "no-cache");
    answer.set("Vary", read_varies_by);
    json_object body(answer.body);
    add_continuation(body, opened);
    if (opened.request.pattern)
        body.text("access", request.rights.fingerprint_for(opened.request.name()));
    read_notice notice = opened.notice();

    shard_services& shard = request.shard;
    scan_scheduler::ticket turn(shard.scans); // Also for writing the response.
    const auto reserve_table = [&] {
        require_response_memory(request, summary.table().size() * table_bucket_bytes);
    };
    const bucket_reader::services services{
        shard.hub, shard.watchdog, request.shared.summaries, turn, reserve_table};
    bucket_reader reader(
        services, range_of(opened, request.rights), query, assumed_step_max_ms, result
    );
    co_await scan_range(request, std::move(opened), reader);
    if (result.gap) co_return gap_response(*result.gap, false);
    if (summary.has_omitted_groups() && !query.may_omit_groups) throw too_many_series();
    if (summary.table().has_overflowed()) throw too_many_buckets();
    if (summary.table().is_too_wide()) {
        assumed_step_max_ms = summary.table().input_step_ms();
        co_return std::nullopt;
    }

    require_response_memory(request, summary.table().size() * response_bucket_bytes);
    notice.add(result.omitted);
    notice.add_if(summary.has_omitted_groups(), store::omission::series_omitted);
    notice.add_if(summary.untimed_events() > 0, store::omission::untimed);
    add_notice(request, answer, notice);
    notice.add_fields(body);
    if (summary.untimed_events() > 0) body.number("untimed", summary.untimed_events());
    body.number("nowMs", present_moment()).number("stepMs", summary.table().step_ms());
    body.raw("series", "[");
    co_await append_series(answer.body, query, summary);
    answer.body += "]}";
    co_return answer;
}

answer_t summarize(exchange& request) {
    const sample_query query = read_sample_query(request.query);
    std::int64_t assumed_step_max_ms = std::numeric_limits<std::int64_t>::max();
    std::optional<net::response> answer;
    while (!answer)
        answer = co_await try_summarize(request, query, assumed_step_max_ms);
    co_return answer;
}

answer_t get_buckets(exchange& request) {
    return compress_page(request, summarize(request));
}

} // namespace

route_list bucket_routes() {
    const name_list of_stream{
        "field",
        "by",
        "time",
        "since",
        "until",
        "step",
        "steps",
        "limit",
        "key",
        "key-prefix",
        "where"};
    name_list of_pattern{"match", "prefix"};
    of_pattern.append_range(of_stream);
    return {
        route("GET", "/streams/{s}/buckets", right::subscribe, get_buckets)
            .with_query(of_stream)
            .with(trait::refused_in_drain),
        route("GET", "/events/buckets", right::subscribe, get_buckets)
            .with_query(of_pattern)
            .with(trait::refused_in_drain),
    };
}

} // namespace streamld::api
