#include "delivery/ndjson_sink.hpp"

#include <algorithm>

namespace streamld {

void ndjson_sink::frames(const frame_slice& slice) {
    const std::size_t taken = std::min<std::uint64_t>(slice.size(), left_);
    if (taken == 0) return;
    out_.push(net::piece{slice.block, slice.block->bytes(slice.from, slice.from + taken)});
    left_ -= taken;
}

net::response ndjson_head() {
    net::response head{200};
    head.set("Content-Type", "application/x-ndjson");
    head.set("Cache-Control", "no-cache");
    head.set("Vary", "Accept");
    return head;
}

boost::asio::awaitable<void> end_ndjson(net::http_stream& connection, ending why) {
    if (why == ending::finished)
        co_await connection.end_stream();
    else
        connection.abort();
}

} // namespace streamld
