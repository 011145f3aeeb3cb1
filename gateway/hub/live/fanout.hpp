#pragma once
// Passes commits from the store to the shards. For this process's commits, it encodes each event
// once per format that has subscribers, and posts the block to their shards in commit order. Other
// programs' commits arrive as hints through grown(), and each shard encodes those events itself.
// One per process. The store's threads call it as a store_observer, and the shards call follow()
// and forget().

#include "base/name_set.hpp"
#include "encoding/frame.hpp"
#include "hub/common/name_map.hpp"
#include "hub/live/capture_registry.hpp"
#include "hub/live/commit_encoder.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/container/small_vector.hpp>

#include <atomic>
#include <cstddef>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld {

class stale_streams;
class tail_follower;

/// Is told when the journal may have grown, on the store's threads. hub/pattern/ implements it.
class journal_observer {
public:
    [[nodiscard]] virtual bool has_patterns() const noexcept = 0;
    virtual void streams_changed(std::span<const std::string_view> streams) = 0;
    virtual void anything_changed() = 0;

protected:
    ~journal_observer() = default;
};

class fanout final : public store::store_observer {
public:
    /// The parts of a shard that receive the changes, on its loop.
    struct receiver {
        boost::asio::io_context& loop;
        tail_follower& follower;
        stale_streams& stale;
    };

    /// A shard joins before any traffic; its index is what follow() names.
    std::size_t add(receiver shard, bool has_memory_limit);
    /// Nothing is posted any more (before the hubs go).
    void close();

    void follow(std::size_t shard, const std::string& stream, wire_format format);
    void forget(std::size_t shard, const std::string& stream, wire_format format);

    void set_journal_observer(journal_observer* observer);

    /// A trim by this process, for every shard.
    void trimmed(const std::string& stream, offset_t horizon);

    void committed(std::span<const committed_append> appends) noexcept override;
    [[nodiscard]] bool is_followed(std::string_view stream) noexcept override;
    void grown(std::vector<grown_stream> streams) noexcept override;
    void look_at_all() noexcept override;
    void journal_advanced() noexcept override;
    void restored() noexcept override;
    void trouble(boost::system::error_code code, std::string_view what) noexcept override;
    void warning(std::string_view what) noexcept override;
    void captures_inspected(const store::capture_list& captures) noexcept override;

    [[nodiscard]] capture_registry& captures() noexcept { return captures_; }

    /// The streams that a mirror reports as stale; never null. All shards see a change at once.
    [[nodiscard]] name_set_ptr stale_copies();
    void set_stale_copies(std::vector<std::string> patterns);

private:
    struct followed_stream {
        boost::container::small_vector<followed_format, 1> formats;
        std::size_t last_append = 0; // An index into the last commit that included the stream.
    };

    [[nodiscard]] std::optional<commit_encoder>
    select_followed(std::span<const committed_append> appends);
    template <class Call>
    void post_to_shards(Call call);
    template <class Change>
    void wake_feeds(std::span<const Change> changes);

    capture_registry captures_;
    std::atomic<bool> has_memory_limit_{false};
    std::mutex mutex_; // Guards the members below. It is not held during encoding.
    name_map<followed_stream> followed_;
    name_set_ptr stale_copies_ = std::make_shared<name_set>(std::vector<std::string>());
    journal_observer* journal_ = nullptr;
    std::vector<receiver> shards_;
};

} // namespace streamld
