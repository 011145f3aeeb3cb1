#include "api/http_reads/compression.hpp"

#include "api/http/headers.hpp"
#include "delivery/gzip_queue.hpp"

#include <algorithm>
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
    // A crowd of small pages is compressed side by side, so each waits for room for its output. If
    // it gets none, it continues, like a large page, whose output counts as it is produced.
    memory_charge& memory = request.http->memory();
    const bool is_counted = request.shared.limits.memory != nullptr && memory.bytes() > 0;
    const memory_demand with_output{memory_use::small_page, 2 * text.size()};
    if (is_counted && is_small(memory.use())) co_await request.http->hold_memory(with_output);
    gzip_queue queue(request.shard.turn, [&](std::string_view bytes) {
        page->body += bytes;
        if (is_counted)
            memory.set(memory.use(), std::max(memory.bytes(), text.size() + page->body.size()));
    });
    queue.push({nullptr, text});
    queue.push({nullptr, "\n"}); // The session adds this to an uncompressed page.
    co_await queue.finish();
    page->is_exact = true;
    page->set("Content-Encoding", "gzip");
    co_return page;
}

} // namespace streamld::api
