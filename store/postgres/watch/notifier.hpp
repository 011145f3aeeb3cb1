#pragma once
// Sends other gateways a NOTIFY for this gateway's commits and for those that it relays. It uses a
// separate transaction, because one that notifies takes a server-wide lock when it commits. A lost
// notification is harmless, because the gateways also poll. Runs on the engine's loop.

#include "store/postgres/commit_hooks.hpp"
#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"

#include <map>
#include <string>
#include <vector>

namespace streamld::store::postgres {

/// What a notification says: lines of `<head> <stream>`, or `<head>! <stream>` where it has ended
/// or "*" (look yourself), or "? <nonce>" (a listener's ping).
struct hint {
    bool is_look = false;
    std::string nonce;
    std::vector<store_observer::grown_stream> streams;
};

/// Never throws: what it does not understand is "look yourself".
[[nodiscard]] hint read_hint(const std::string& payload);

[[nodiscard]] query notify_query(const std::string& payload);

class notifier {
public:
    notifier(engine_loop& loop, pool& connections);

    void start();
    void add(commit_report appends, const ended_streams& ended);
    /// Adds the commits of other programs.
    void add_heads(const std::vector<store_observer::grown_stream>& streams);
    /// The others are told to look: their polls know one life of a name from another.
    void add_deletion(const std::string& stream);
    /// Notifications are omitted after this time, because nobody else listens. If some have been
    /// omitted, the others are now told to poll, so that a new listener misses nothing.
    void notify_until(deadline_t end);
    void close() noexcept;

private:
    boost::asio::awaitable<void> serve();
    [[nodiscard]] std::vector<std::string> take_payloads();

    engine_loop& loop_;
    pool& pool_;

    struct news {
        offset_t head = 0;
        bool is_closed = false;
    };

    std::map<std::string, news> heads_; // Not told yet.
    deadline_t notifies_until_ = deadline_t::max();
    bool has_omitted_ = false;
    bool needs_poll_ = false;
    signal changed_;
    signal pause_;
    bool is_closing_ = false;
};

} // namespace streamld::store::postgres
