#include "hub/live/commit_encoder.hpp"

#include <utility>

namespace streamld {

namespace {

constexpr std::size_t block_bytes_max = std::size_t{128} * 1024;

// A thread keeps a reference to its small blocks until it encodes the next commit. The shards have
// usually sent them by then, so this thread frees them, and its block_cache can reuse their memory.
thread_local std::vector<block_ptr> recent_blocks;
constexpr std::size_t recent_blocks_max = 256;
constexpr std::size_t recent_block_bytes_max = 4096;

store::event_view view_of(const store::store_observer::committed_append& append, std::size_t i) {
    const store::new_event& event = append.events[i];
    store::event_view view;
    view.offset = append.first + static_cast<offset_t>(i);
    view.created_at = append.created_at;
    view.millisecond = append.millisecond;
    view.payload = event.payload;
    if (event.key) view.key = *event.key;
    view.content_type = append.content_type;
    view.is_snapshot = event.is_snapshot;
    return view;
}

} // namespace

commit_encoder::commit_encoder(std::span<const committed_append> appends, std::size_t shards)
    : appends_(appends), next_(appends.size(), appends.size()), blocks_(shards) {
    selections_.reserve(appends.size());
}

void commit_encoder::select(std::size_t first, const followed_format& followers) {
    selections_.push_back({first, followers});
}

std::vector<std::vector<block_ptr>> commit_encoder::encode() && {
    recent_blocks.clear();
    for (auto& blocks : blocks_)
        blocks.reserve(selections_.size() / blocks_.size());
    for (const selection& stream : selections_)
        encode_stream(stream);
    return std::move(blocks_);
}

void commit_encoder::encode_stream(const selection& stream) {
    const auto& [format, shards] = stream.followers;
    for (std::size_t at = stream.first; at < appends_.size(); at = next_[at]) {
        const committed_append& append = appends_[at];
        if (at == stream.first) {
            builder_.start(append.stream, append.epoch, format);
        } else if (append.epoch != builder_.epoch()) {
            // This commit has deleted the stream and created it again.
            finish_block(shards);
            builder_.start(append.stream, append.epoch, format);
        }
        for (std::size_t i = 0; i < append.events.size(); ++i) {
            builder_.add(view_of(append, i));
            if (builder_.bytes() >= block_bytes_max) finish_block(shards);
        }
    }
    finish_block(shards);
}

void commit_encoder::finish_block(shard_set shards) {
    if (builder_.size() == 0) return;
    block_ptr block = builder_.finish(noticed_at_);
    for (std::size_t shard = 0; shard < blocks_.size(); ++shard)
        if (shards[shard]) blocks_[shard].push_back(block);
    if (block->memory() <= recent_block_bytes_max && recent_blocks.size() < recent_blocks_max)
        recent_blocks.push_back(std::move(block));
}

} // namespace streamld
