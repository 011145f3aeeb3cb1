#pragma once
// The subscriptions of one shard, so that an operator can see who is connected. Being in the list
// costs a subscription nothing while it delivers: whoever asks reads what it holds, on its own
// loop, a few at a time. Single thread; outlives every session.

#include "api/services/client_log.hpp"
#include "auth/grant.hpp"
#include "hub/subscription.hpp"
#include "retention/slowest_reader.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/intrusive/set.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace streamld::api {

/// Which subscriptions somebody wants to see.
struct reader_query {
    std::vector<std::string> streams; // Empty: all.
    std::uint64_t after = 0;          // Those that began later than the one with this number.
    std::size_t limit = 0;
    auth::grant_ptr allowed; // What an admin's token covers; null: everything.
    std::string search;      // Words in lowercase, each of which must occur in one of its names.
};

struct listed_reader {
    std::uint64_t number;
    std::string json;
};

class live_readers {
    using hook = boost::intrusive::set_base_hook<
        boost::intrusive::link_mode<boost::intrusive::auto_unlink>,
        boost::intrusive::optimize_size<true>>;

public:
    /// `numbers`: all shards', so that what they list can be put in one order.
    explicit live_readers(std::atomic<std::uint64_t>& numbers) noexcept : numbers_(numbers) {}

    /// A subscription's place in the list, for its life.
    class entry : public hook {
    public:
        /// Both outlive the entry. `consumer`: whom it named when it began, or empty.
        entry(
            live_readers& owner,
            const live_client& who,
            const subscription& reader,
            const std::string& consumer
        );
        entry(const entry&) = delete;
        entry& operator=(const entry&) = delete;

    private:
        friend class live_readers;

        [[nodiscard]] bool is_wanted(const reader_query& asked) const;
        [[nodiscard]] bool matches_search(const reader_query& asked) const;
        [[nodiscard]] bool shows_consumer(const auth::grant* asker) const;
        [[nodiscard]] std::string to_json(const auth::grant* asker) const;
        void lower(std::span<const std::string> names, std::span<retention::slowest_reader> slowest)
            const;

        const std::uint64_t number_;
        const std::time_t since_;
        const live_client& who_;
        const subscription& reader_;
        const std::unique_ptr<const std::string> consumer_; // Null for most.
    };

    /// The oldest first. Others get their turn in between. On the shard's loop.
    boost::asio::awaitable<std::vector<listed_reader>> list(reader_query asked) const;

    /// Lowers each element of `slowest` to the positions of that stream's readers. The names must
    /// be sorted, and both arguments must outlive the call. On the shard's loop.
    boost::asio::awaitable<void> find_slowest(
        std::span<const std::string> names, std::span<retention::slowest_reader> slowest
    ) const;

private:
    struct number_of {
        using type = std::uint64_t;

        std::uint64_t operator()(const entry& one) const noexcept { return one.number_; }
    };

    std::atomic<std::uint64_t>& numbers_;
    boost::intrusive::set<
        entry,
        boost::intrusive::key_of_value<number_of>,
        boost::intrusive::constant_time_size<false>>
        entries_;
};

} // namespace streamld::api
