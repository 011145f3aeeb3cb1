#pragma once
// A client's only way to append events. Directly before each append, it checks the token's expiry,
// revocation and permission, the shutdown, that the gateway may write to the stream, the schema and
// the queue's limit. A protocol checks only its syntax, its sizes and the rate limit. The store
// checks the idempotency key, the expected head and that the stream is open. On the client's shard.

#include "api/exchange/exchange.hpp"
#include "api/http/problem.hpp"

#include <functional>
#include <memory>
#include <span>

namespace streamld::schemas {
struct compiled_rule;
}

namespace streamld::api {

/// The result of validating a publish. It holds until the stream has another schema.
struct schema_verdict {
    std::shared_ptr<const schemas::compiled_rule> schema;
    std::shared_ptr<const problem> violation;
    std::size_t first_invalid = 0; // The index of an event.
};

/// A write that another request, possibly on another shard, appends together with its own.
struct grouped_write {
    store::append_request append;
    access rights; // The default is for the gateway's own writes, which need no permission.
    schema_verdict verdict;
    std::unique_ptr<problem> denial;
    bool awaits_revocations = false; // The denial ends when wait_for_revocations() returns.
};

/// All members can throw problem or store::error, both in the call and in the wait.
class write_admission {
public:
    explicit write_admission(exchange& request) noexcept
        : shard_(request.shard), rights_(request.rights), request_(&request) {}

    /// This form rejects a write instead of waiting for revocations. A WebSocket waits before it
    /// starts a publish, because its concurrent publishes must not overtake each other.
    write_admission(shard_services& shard, const access& rights) noexcept
        : shard_(shard), rights_(rights) {}

    /// The checks that need no events, for a caller that wants to fail early.
    void check_client(const std::string& stream);

    /// Updates `verdict`. A violation is not thrown, because the retry of a stored publish must
    /// still succeed. `last_lines` gives the line numbers for errors; see publication.
    void validate(
        const store::append_request& publish,
        std::span<const std::size_t> last_lines,
        schema_verdict& verdict
    ) const;

    /// Throws during a shutdown. Afterwards, a shutdown lets the request complete its appends.
    void accept();

    /// Completes when the events are durable. The arguments must live until then.
    boost::asio::awaitable<store::append_outcome> publish(
        store::append_request&& publish,
        std::span<const std::size_t> last_lines = {},
        schema_verdict verdict = {}
    );

    /// Appends, and sets the stream's attributes and rule in the same transaction.
    boost::asio::awaitable<store::stream_info> amend(store::amend_request change);

    /// The place in the queue that each member of a group must hold.
    [[nodiscard]] publisher::slot take_slot() const { return publisher::slot(shard_.publisher_); }

    /// Sets the denial and the verdict of each member, and stores the change that `combine` then
    /// returns. The result is the stream's head, unless there is no change.
    using combiner = std::function<std::optional<store::amend_request>()>;
    boost::asio::awaitable<std::optional<store::offset_t>> append_group(
        std::span<grouped_write* const> members, const combiner& combine, store::deadline_t deadline
    );

private:
    void admit(
        const store::append_request& publish,
        std::span<const std::size_t> last_lines,
        schema_verdict& verdict
    );
    boost::asio::awaitable<store::append_outcome> publish_after_revocations(
        store::append_request publish,
        std::span<const std::size_t> last_lines,
        schema_verdict verdict
    );
    boost::asio::awaitable<store::append_outcome>
    replay_or_reject(store::append_request publish, problem rejection);

    shard_services& shard_;
    const access& rights_;
    exchange* request_ = nullptr;
    bool is_accepted_ = false;
};

} // namespace streamld::api
