#include "delivery/websocket_sink.hpp"

#include "base/websocket_frame.hpp"

#include <utility>

namespace streamld {

namespace {

constexpr std::size_t batched_frames_min = 8;
constexpr std::size_t batched_frame_bytes_max = 4096; // On average.
// A browser reports only whole messages, so a longer one would look like silence on a slow link.
constexpr std::size_t batch_bytes = 16'384;

/// It keeps the block, because the memory budget counts both until the block is released. The
/// address of its frames therefore stays unique.
struct shared_batch {
    shared_batch(
        std::shared_ptr<const void> source, std::string_view part, std::shared_ptr<batch_cache> all
    )
        : block(std::move(source)), frames(part), cache(std::move(all)) {}

    shared_batch(const shared_batch&) = delete;
    shared_batch& operator=(const shared_batch&) = delete;

    ~shared_batch() { cache->erase({frames.data(), frames.size()}); }

    std::shared_ptr<const void> block;
    std::string_view frames;
    std::shared_ptr<batch_cache> cache;
    std::string message;
};

template <class Block>
std::shared_ptr<const std::string> find_batch(
    const std::shared_ptr<batch_cache>& cache,
    const std::shared_ptr<const Block>& block,
    std::size_t from,
    std::size_t to
) {
    const std::string_view frames = block->bytes(from, to);
    std::weak_ptr<const std::string>& known = (*cache)[{frames.data(), frames.size()}];
    if (auto message = known.lock()) return message;
    const auto batch = std::make_shared<shared_batch>(block, frames, cache);
    std::string array;
    array.reserve(frames.size());
    for (std::size_t index = from; index < to; ++index) {
        array += index == from ? '[' : ',';
        array += text_frame_payload(block->bytes(index, index + 1));
    }
    array += ']';
    append_text_frame_header(batch->message, array.size());
    batch->message += array;
    std::shared_ptr<const std::string> message(batch, &batch->message);
    known = message;
    return message;
}

} // namespace

/// A batch ends at a fixed place in the block, so readers with different cursors share most of
/// them.
template <class Block>
bool websocket_sink::send_batches(
    const std::shared_ptr<const Block>& block, std::size_t from, std::size_t to
) {
    const std::size_t bytes = block->bytes(from, to).size();
    if (to - from < batched_frames_min || bytes > (to - from) * batched_frame_bytes_max)
        return false;
    const auto batch_of = [&block](std::size_t index) {
        return block->bytes(0, index + 1).size() / batch_bytes;
    };
    for (std::size_t end = from; from < to; from = end) {
        while (end < to && batch_of(end) == batch_of(from))
            ++end;
        const std::string_view frames = block->bytes(from, end);
        if (end - from == 1 || frames.size() > 2 * batch_bytes) {
            out_.push(net::piece{block, frames});
        } else {
            const auto message = find_batch(batches_, block, from, end);
            out_.push(net::piece{message, *message});
        }
    }
    return true;
}

template bool websocket_sink::send_batches(const block_ptr&, std::size_t, std::size_t);
template bool websocket_sink::send_batches(const feed_block_ptr&, std::size_t, std::size_t);

} // namespace streamld
