#include "server/shard.hpp"

#include "api/session.hpp"
#include "base/job_log.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace streamld::app {

namespace {

// Between two steps in which a crowded gateway makes room. In one step it would take milliseconds.
constexpr std::chrono::milliseconds crowd_period{10};

} // namespace

shard::shard(
    const config& settings, api::shared_services& shared, const net::tls_identity* identity
)
    : connection_limits_(settings.connections), work_(loop_.get_executor()),
      services_(shared, loop_, settings.api, settings.hub),
      sender_(services_.turn, services_.counters, settings.is_batching_sends),
      acceptor_jobs_(services_.turn, log::failed_jobs_of("app")),
      plain_context_{
          services_.turn,
          services_.watchdog,
          services_.counters,
          sender_,
          connection_limits_,
          nullptr,
          shared.limits.memory},
      port_context_(plain_context_),
      cache_expiry_(
          services_.watchdog,
          [this](watchdog::clock::time_point now) { services_.hub.expire_caches(now); }
      ),
      crowd_clock_(loop_, crowd_period),
      crowd_watch_(services_.watchdog, [this](watchdog::clock::time_point) {
          if (!services_.shared.limits.gate.is_crowded()) {
              room_maker_.reset();
          } else if (!room_maker_) {
              room_maker_.emplace(crowd_clock_, [this](watchdog::clock::time_point now) {
                  // Without room a health check may wait at the door.
                  services_.connections.make_room(
                      now, services_.shared.limits.gate.has_room() ? 1 : 20
                  );
              });
          }
      }) {
    port_context_.identity = identity;
    if (shared.limits.memory != nullptr) sender_.pace_while(shared.limits.memory->paces_sends);
}

shard::~shard() = default;

void shard::listen(const std::vector<net::listen_address>& at) {
    for (const net::listen_address& each : at)
        (each.is_unix() ? plain_listeners_ : port_listeners_)
            .emplace_back(loop_, each, services_.shared.limits.gate, services_.counters);
}

void shard::start() {
    for (net::listener& each : plain_listeners_)
        accept_from(each, plain_context_);
    for (net::listener& each : port_listeners_)
        accept_from(each, port_context_);
    thread_ = std::thread{[this] { loop_.run(); }};
}

void shard::accept_from(net::listener& door, const net::connection_context& context) {
    if (context.memory != nullptr) door.limit_initial_window(context.memory->capacity);
    net::listener::handler handler = [this, &context](boost::asio::ip::tcp::socket socket) {
        services_.sessions.spawn(
            "session", api::run_session(std::move(socket), services_, context)
        );
    };
    acceptor_jobs_.spawn("listener", door.run(std::move(handler)));
}

void shard::take_settings(const config& changed) {
    services_.settings = changed.api;
    services_.hub.set_reads_max(changed.hub.reads_max);
    connection_limits_ = changed.connections;
}

void shard::dismiss_readers() {
    services_.hub.begin_drain();
}

boost::asio::awaitable<void> shard::wait_for_sessions(std::chrono::steady_clock::time_point deadline
) {
    (void)co_await services_.sessions.join_until(deadline);
}

boost::asio::awaitable<void> shard::close_idle_connections() {
    services_.connections.begin_drain();
    co_return;
}

boost::asio::awaitable<void> shard::stop_listening() {
    for (std::list<net::listener>* const doors : {&plain_listeners_, &port_listeners_})
        for (net::listener& each : *doors)
            each.stop();
    co_await acceptor_jobs_.join();
}

boost::asio::awaitable<void> shard::cut_off_sessions() {
    services_.connections.abort_all();
    services_.sessions.cancel();
    co_await services_.sessions.join();
}

// The watchdog enforces the sessions' timeouts, so it must run until all sessions have ended.
boost::asio::awaitable<void> shard::stop_loop() {
    co_await services_.hub.close();
    services_.watchdog.stop();
    crowd_clock_.stop();
    work_.reset();
}

void shard::join_thread() {
    if (thread_.joinable()) thread_.join();
}

} // namespace streamld::app
