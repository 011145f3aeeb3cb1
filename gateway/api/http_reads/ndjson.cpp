// A range of events as NDJSON, in constant memory. It ends at the head that the request found.

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "api/http_reads/compression.hpp"
#include "api/http_reads/page.hpp"
#include "api/http_reads/responses.hpp"
#include "api/read/bounded_read.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/last_search.hpp"
#include "delivery/gzip_writer.hpp"
#include "delivery/ndjson_sink.hpp"

#include <limits>

namespace streamld::api {

namespace {

std::uint64_t line_limit(const parameters& query) {
    const std::string* const text = query.find("limit");
    if (text == nullptr) return std::numeric_limits<std::uint64_t>::max();
    const auto lines = parse_offset(*text);
    if (!lines || *lines == 0)
        throw problem(kind::invalid_parameter, "`limit` must be a positive number of events");
    return static_cast<std::uint64_t>(*lines);
}

wire_format line_format(const parameters& query) {
    const std::string* const name = query.find("format");
    if (name != nullptr && *name == "payload") return {framing::line, frame_content::payload};
    if (name != nullptr && *name == "cloudevents")
        return {framing::line, frame_content::cloud_event};
    return {framing::line};
}

} // namespace

answer_t answer_ndjson(exchange& request) {
    subscribe_request wanted = requested_read(request, store::start_kind::oldest);
    wanted.kind = read_kind::range;
    wanted.includes_kept = wanted.start.kind == store::start_kind::oldest && !wanted.latest_through;
    const std::uint64_t limit = line_limit(request.query);
    const wire_format format = line_format(request.query);
    if (wanted.until_ms) co_await locate_end(request, wanted);
    search_to_end(wanted);
    opened_read opened = co_await open_read(request, wanted, format);
    if (const auto gap = opened.gap()) co_return gap_response(*gap, false);

    net::response head{200};
    head.set("Content-Type", "application/x-ndjson");
    head.set("Cache-Control", "no-cache");
    head.set("Vary", read_varies_by);
    add_notice(request, head, opened.notice());
    std::unique_ptr<gzip_writer> gzip;
    if (gzip_preference_of(request) != gzip_preference::none) {
        head.set("Content-Encoding", "gzip");
        gzip = std::make_unique<gzip_writer>(
            request.shard.turn, request.http->out(), request.shared.limits.memory
        );
    }
    net::stream_writer& out = gzip ? *gzip : request.http->out();
    std::unique_ptr<sink> lines;
    if (wanted.pattern) {
        const journal_position& from = opened.pattern.from;
        const journal_position next{from.epoch, opened.pattern.head, 0, from.origins};
        head.set("Link", next_pattern_link(request.query, next, format));
        lines = std::make_unique<pattern_ndjson_sink>(out);
    } else {
        set_exposed(request, head, "StreamLD-Epoch", opened.stream.bounds.epoch);
        if (const auto through = opened.stream.latest_through)
            set_exposed(request, head, "StreamLD-Latest-Through", std::to_string(*through));
        lines = std::make_unique<ndjson_sink>(out, limit);
    }
    if (request.is_head) co_return head;
    bounded_read read(request, transport::ndjson, std::move(opened), *lines);
    co_await read.stream(std::move(head), gzip.get());
    co_return std::nullopt;
}

} // namespace streamld::api
