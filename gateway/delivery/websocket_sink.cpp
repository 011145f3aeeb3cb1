#include "delivery/websocket_sink.hpp"

#include "base/websocket_frame.hpp"

#include <utility>

namespace streamld {

namespace {

constexpr std::size_t batched_frames_min = 8;
constexpr std::size_t batched_frame_bytes_max = 4096; // On average.
// A browser reports only whole messages, so a longer one would look like silence on a slow link.
constexpr std::size_t batch_bytes = 16'384;

} // namespace

template <class Block>
bool websocket_sink::send_batches(
    const std::shared_ptr<const Block>& block, std::size_t from, std::size_t to
) {
    const std::size_t bytes = block->bytes(from, to).size();
    if (to - from < batched_frames_min || bytes > (to - from) * batched_frame_bytes_max)
        return false;
    // The copy keeps the block, because the memory budget counts both until the block is released.
    const auto copy =
        std::make_shared<std::pair<std::shared_ptr<const Block>, std::string>>(block, "");
    std::string& messages = copy->second;
    messages.reserve(bytes);
    std::string batch;
    for (std::size_t index = from; index < to; ++index) {
        batch += batch.empty() ? '[' : ',';
        batch += text_frame_payload(block->bytes(index, index + 1));
        if (batch.size() < batch_bytes && index + 1 < to) continue;
        batch += ']';
        append_text_frame_header(messages, batch.size());
        messages += batch;
        batch.clear();
    }
    out_.push(net::piece{copy, messages});
    return true;
}

template bool websocket_sink::send_batches(const block_ptr&, std::size_t, std::size_t);
template bool websocket_sink::send_batches(const feed_block_ptr&, std::size_t, std::size_t);

} // namespace streamld
