#pragma once
// What HTTP and WebSocket share of one connection, and what passes from one to the other at the
// upgrade: the socket, the way out, and one clock for all deadlines. Single thread; owned by the
// connection that speaks. Counts the connection in the probes.

#include "base/memory_budget.hpp"
#include "base/watchdog.hpp"
#include "net/address_counts.hpp"
#include "net/connection_limits.hpp"
#include "net/outbox.hpp"
#include "net/peer_life.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>

namespace streamld::net {

class tls_identity;
class tls_stream;

/// What a shard lends to each of its connections.
struct connection_context {
    turn& shard_turn;
    watchdog& shard_watchdog;
    probes& shard_probes;
    sender& shard_sender;
    const connection_limits& limits;
    const tls_identity* identity = nullptr; // Where clients speak TLS.
    memory_budget* memory = nullptr;        // Null if the gateway has no memory limit.

    /// Returns true if a client that has read nothing since then, and whose output keeps
    /// `held_bytes` in memory, must be disconnected.
    [[nodiscard]] bool evicts(
        std::chrono::steady_clock::time_point stalled_since, std::size_t held_bytes
    ) const noexcept {
        if (memory == nullptr || stalled_since > memory->evicts_stalled_since.load()) return false;
        if (held_bytes < memory->large_holder_bytes && !memory->evicts_small_holders) return false;
        memory->evicted_at = shard_turn.now();
        return true;
    }
};

/// For reading without keeping a buffer ready: one a thread, never kept over an await.
struct scratch {
    static constexpr std::size_t bytes = 64 * 1024;
    [[nodiscard]] static char* get() noexcept;
};

class wire {
public:
    using clock = std::chrono::steady_clock;

    /// `context` outlives it.
    wire(boost::asio::ip::tcp::socket connected, const connection_context& context);
    ~wire();
    wire(const wire&) = delete;
    wire& operator=(const wire&) = delete;

    enum class received { more, left, timed_out };

    /// Waits for bytes and appends at most `bytes_max` of them. Bounded by the deadline.
    boost::asio::awaitable<received> receive(std::string& into, std::size_t bytes_max);

    /// receive() in two steps, which saves a coroutine frame. Await the returned operation, and
    /// pass its result to end_read(). They do not decrypt, and the deadline must not have passed.
    auto begin_read(std::string& into, std::size_t bytes_max) {
        return socket.async_read_some(
            extend(into, bytes_max), boost::asio::as_tuple(boost::asio::deferred)
        );
    }

    received end_read(
        std::string& into,
        std::size_t bytes_max,
        const std::tuple<boost::system::error_code, std::size_t>& result
    );

    struct arrival {
        std::string_view bytes; // In the thread's scratch: until the next read of any connection.
        bool has_left = false;
    };

    /// Reads once without waiting.
    arrival read_now(std::size_t bytes_max = scratch::bytes) noexcept;

    /// About how many bytes the next read can return without waiting.
    [[nodiscard]] std::size_t available() noexcept;

    /// About how much input takes memory if reading pauses before the `expected` bytes. The kernel
    /// fills the socket's buffer with them.
    [[nodiscard]] static std::size_t kept_input(std::size_t expected) noexcept {
        return std::min(expected, std::size_t{128} * 1024);
    }

    /// With a memory budget, a read takes no more than the budget has `counted`, or than it
    /// exempts.
    [[nodiscard]] std::size_t read_size(std::size_t wanted, std::size_t counted) const noexcept {
        if (context.memory == nullptr) return wanted;
        return std::min(wanted, std::max(counted, uncounted_bytes_max));
    }

    /// From now on a wait for bytes goes on until so many have come, 16 KiB at most, or until
    /// its deadline: a client that sends little by little costs no wake-up for each piece. Over
    /// TLS, where nobody knows how many will come, it does nothing.
    void wait_for(std::size_t bytes) noexcept;

    /// Since the peer last sent something.
    [[nodiscard]] std::chrono::milliseconds silence() noexcept;

    /// Over TLS more may have come than was asked for: this is the rest.
    void take_unread(std::string& into);

    [[nodiscard]] bool is_secure() const noexcept { return tls_ != nullptr; }

    [[nodiscard]] const tls_stream* tls() const noexcept { return tls_.get(); }

    [[nodiscard]] bool has_negotiated_http2() const noexcept;

    /// Did the client speak HTTP where TLS is spoken? It is heard and answered in the clear.
    [[nodiscard]] bool lacks_tls() const noexcept { return lacks_tls_; }

    /// Past it the socket's operations are cancelled, and has_timed_out() holds until the next set.
    void set_deadline(clock::time_point at) noexcept;

    void set_deadline_in(std::chrono::milliseconds time) noexcept {
        set_deadline(clock::now() + time);
    }

    void clear_deadline() noexcept { set_deadline(clock::time_point::max()); }

    [[nodiscard]] bool has_timed_out() const noexcept { return has_timed_out_; }

    /// As if the deadline had come: a pending operation ends.
    void expire() noexcept;

    /// What is queued goes out, half close, then reading on within the linger limits until the peer
    /// closes: whatever was said is heard, since no reset overtakes it. Then the socket closes.
    boost::asio::awaitable<void> end_gently();

    /// Resets the connection if context.evicts() says so.
    void evict_if_stalled(std::size_t held_bytes) noexcept;

    /// Ends everything at once; pending operations end.
    void abort() noexcept;

    boost::asio::ip::tcp::socket socket;
    outbox out;
    const connection_context& context;
    /// Also called at each tick of the watchdog, before a stuck outbox is closed.
    std::function<void(clock::time_point)> on_tick;
    address_counts::place client_place;

private:
    static boost::asio::mutable_buffer extend(std::string& into, std::size_t bytes_max);
    void tick(clock::time_point now);
    boost::asio::awaitable<received> receive_bytes(std::string& into, std::size_t bytes_max);
    boost::asio::awaitable<received> wait_readable();
    boost::asio::awaitable<void> linger();

    // In wire_tls.cpp.
    void begin_tls(const tls_identity& identity);
    void end_tls() noexcept;
    boost::asio::awaitable<received> receive_secured(std::string& into, std::size_t bytes_max);
    boost::asio::awaitable<received> shake_hands(std::string& into);
    boost::asio::awaitable<received> receive_records(std::size_t counted);
    boost::asio::awaitable<received> take_records(std::string records);
    boost::asio::awaitable<bool> send_records();
    arrival read_records(std::string_view records);
    arrival give_unread() noexcept;
    boost::asio::awaitable<bool> say_goodbye();
    void say_goodbye_now() noexcept;

    // Of records read at once. All that they say, and the beginning of one that came before them,
    // fits into the scratch.
    static constexpr std::size_t records_bytes_max = scratch::bytes - std::size_t{17} * 1024;

    clock::time_point deadline_ = clock::time_point::max();
    bool has_timed_out_ = false;
    bool lacks_tls_ = false;
    int least_bytes_ = 1; // The kernel wakes us for so many.
    std::unique_ptr<tls_stream> tls_;
    peer_life peer_;
    watchdog::member member_;
};

} // namespace streamld::net
