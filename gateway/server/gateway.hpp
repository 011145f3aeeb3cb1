#pragma once
// What serves: the store, the shards, and what the shards share. Belongs to the main thread, which
// calls everything here; each shard has a thread of its own.

#include "api/durable/append_queues.hpp"
#include "config/config.hpp"
#include "config/control_groups.hpp"
#include "metrics/exposition.hpp"
#include "net/tls_identity.hpp"
#include "retention/change_listener.hpp"
#include "retention/rule_registry.hpp"
#include "schemas/schema_registry.hpp"
#include "server/drain.hpp"
#include "server/key_refresher.hpp"
#include "server/memory_watch.hpp"
#include "server/open_addresses.hpp"
#include "server/revocation_guard.hpp"
#include "server/service_list.hpp"
#include "server/shard.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace streamld::app {

class gateway {
public:
    /// Opens the store, which may take long. `descriptors`: what connections may have. `reloads` is
    /// for /metrics, and asked on any thread.
    gateway(
        boost::asio::io_context& main_loop,
        const config& settings,
        std::size_t descriptors,
        std::function<reload_figures()> reloads
    );
    ~gateway();
    gateway(const gateway&) = delete;
    gateway& operator=(const gateway&) = delete;

    void listen(const open_addresses& at);
    void start();

    /// After a reload. False: the certificate is still the old.
    bool take_settings(const config& changed);

    /// From now on /readyz fails, and each response asks its client to reconnect.
    void leave() noexcept { services_.is_leaving = true; }

    /// The drain, and the end of the store.
    boost::asio::awaitable<void>
    end(open_addresses& addresses, std::chrono::milliseconds limit, std::chrono::milliseconds delay
    );
    void join_threads();

    [[nodiscard]] bool is_draining() const noexcept { return services_.is_draining; }

    [[nodiscard]] bool is_secure() const noexcept { return identity_ != nullptr; }

    /// Null without TLS.
    [[nodiscard]] net::tls_identity* identity() noexcept { return identity_.get(); }

    [[nodiscard]] auth::authenticator& who() noexcept { return who_; }

    [[nodiscard]] key_refresher& keys() noexcept { return *keys_; }

    [[nodiscard]] service_list& background() noexcept { return background_; }

private:
    void add_background_services(boost::asio::io_context& loop, const config& settings);
    bool take_certificate(const net::tls_files& files);
    void set_limits(const config& now);
    [[nodiscard]] std::string metrics_text(const metrics_filter& is_visible) const;

    // In the order in which they are built; they go in reverse.
    const std::size_t descriptors_;
    const std::unique_ptr<memory_budget> memory_ = make_memory_budget(); // It outlives the shards.
    const std::function<reload_figures()> reloads_;
    const std::unique_ptr<net::tls_identity> identity_; // Null: ports speak plain HTTP.
    auth::authenticator who_;
    retention::rule_registry rules_;
    fanout fanout_;
    retention::change_listener listener_;
    const std::unique_ptr<store::backend> engine_;
    api::watched_streams watched_;
    api::durable::append_queues appends_;
    schemas::schema_registry schemas_;
    summary_cache summaries_;
    api::shared_services services_;
    service_list background_;
    key_refresher* keys_ = nullptr;     // One of background_.
    revocation_guard* guard_ = nullptr; // One of background_.
    shard_list shards_;
};

} // namespace streamld::app
