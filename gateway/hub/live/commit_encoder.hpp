#pragma once
// Encodes the followed events of one commit, and collects the blocks for each shard. A stream's
// appends share blocks, even if appends to other streams lie between them. The fanout creates one
// encoder for each commit, on the store's thread.

#include "encoding/frame.hpp"
#include "store/backend/observer.hpp"

#include <bitset>
#include <chrono>
#include <cstddef>
#include <span>
#include <vector>

namespace streamld {

inline constexpr std::size_t shards_max = 64;
using shard_set = std::bitset<shards_max>;

/// The shards that follow a stream in one format.
struct followed_format {
    wire_format format;
    shard_set shards;
};

class commit_encoder {
public:
    using committed_append = store::store_observer::committed_append;

    /// `appends` must outlive the encoder. The other functions take indexes into it.
    commit_encoder(std::span<const committed_append> appends, std::size_t shards);

    /// Selects a stream's first append for encoding. Call it once for each format.
    void select(std::size_t first, const followed_format& followers);

    /// Selects `next`, which is the append that follows `previous` in the same stream.
    void link(std::size_t previous, std::size_t next) noexcept { next_[previous] = next; }

    /// Returns the blocks of the selected appends, indexed by shard.
    [[nodiscard]] std::vector<std::vector<block_ptr>> encode() &&;

private:
    struct selection {
        std::size_t first = 0;
        followed_format followers;
    };

    void encode_stream(const selection& stream);
    void finish_block(shard_set shards);

    std::span<const committed_append> appends_;
    std::vector<std::size_t> next_; // appends_.size() marks a stream's last append.
    std::vector<selection> selections_;
    std::vector<std::vector<block_ptr>> blocks_;
    block_builder builder_;
    std::chrono::steady_clock::time_point noticed_at_ = std::chrono::steady_clock::now();
};

} // namespace streamld
