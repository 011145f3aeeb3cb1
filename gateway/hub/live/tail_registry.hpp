#pragma once
// One shard's tails, by stream and format. It subscribes the shard to the fanout for as long as a
// tail exists. The hub owns it, and it must outlive its tails. Single thread.

#include "hub/common/name_map.hpp"
#include "hub/live/stream_tail.hpp"

#include <map>

namespace streamld {

class fanout;

class tail_registry {
public:
    using tail_map = std::map<tail_format, stream_tail*>;

    tail_registry(
        fanout& group, std::size_t shard, frame_cache& cache, boost::asio::io_context& loop
    )
        : fanout_(group), shard_(shard), cache_(cache), loop_(loop) {}

    /// Finds or creates a valid tail. It receives every commit after this call, so call this before
    /// reading the store.
    [[nodiscard]] tail_ptr attach(const std::string& stream, const tail_format& format);

    [[nodiscard]] const tail_map& of(std::string_view stream) const;
    [[nodiscard]] std::size_t count_subscribers(std::string_view stream) const;

    void for_each(auto visit) const {
        for (const auto& of_stream : tails_)
            for (const auto& [format, tail] : of_stream.second)
                std::invoke(visit, *tail);
    }

private:
    void detach(std::unique_ptr<stream_tail> tail) noexcept;

    fanout& fanout_;
    std::size_t shard_;
    frame_cache& cache_;
    boost::asio::io_context& loop_;
    name_map<tail_map> tails_;
};

} // namespace streamld
