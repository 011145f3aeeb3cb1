#include "api/http_reads/compression.hpp"

#include "api/http/headers.hpp"
#include "delivery/gzip_queue.hpp"

#include <utility>

namespace streamld::api {

namespace {

// A smaller page fits into one packet without compression.
constexpr std::size_t compressed_page_bytes_min = 1024;

} // namespace

gzip_preference gzip_preference_of(const exchange& request) {
    if (!request.shard.settings.may_gzip_reads) return gzip_preference::none;
    return negotiate_gzip(joined_header(request.request(), "Accept-Encoding"));
}

answer_t compress_page(exchange& request, answer_t reading) {
    const auto preference = gzip_preference_of(request);
    auto page = co_await std::move(reading);
    if (preference == gzip_preference::none || !page || page->status != 200) co_return page;
    if (preference != gzip_preference::required && page->body.size() < compressed_page_bytes_min)
        co_return page;

    const std::string text = std::exchange(page->body, {});
    gzip_queue queue(request.shard.turn, [&page](std::string_view bytes) { page->body += bytes; });
    queue.push({nullptr, text});
    queue.push({nullptr, "\n"}); // The session adds this to an uncompressed page.
    co_await queue.finish();
    page->is_exact = true;
    page->set("Content-Encoding", "gzip");
    co_return page;
}

} // namespace streamld::api
