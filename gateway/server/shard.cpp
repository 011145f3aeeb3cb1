#include "server/shard.hpp"

#include "api/session.hpp"
#include "base/job_log.hpp"
#include "mirror/status.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace streamld::app {

namespace {

// Between two steps in which a crowded gateway makes room. In one step it would take milliseconds.
constexpr std::chrono::milliseconds crowd_period{10};

hub_limits linked_to_mirror(hub_limits limits, const mirror::status* mirroring) {
    if (mirroring != nullptr)
        limits.mirrored.find_state = [mirroring](const std::string& stream) {
            return mirroring->state_of(stream);
        };
    return limits;
}

} // namespace

shard::shard(const config& settings, const shard_links& links)
    : api_settings_(settings.api), connection_limits_(settings.connections),
      work_(loop_.get_executor()), turn_(loop_), watchdog_(loop_),
      sender_(turn_, probes_, settings.is_batching_sends),
      hub_(
          links.engine,
          links.all_shards,
          turn_,
          probes_,
          linked_to_mirror(settings.hub, links.mirroring)
      ),
      publisher_(
          links.engine, probes_, links.limits.waiting, links.is_draining, settings.api.store_timeout
      ),
      readers_(links.reader_numbers), acceptor_jobs_(turn_, log::failed_jobs_of("app")),
      sessions_(turn_, log::failed_jobs_of("app")), client_log_(watchdog_),
      services_{
          .engine = links.engine,
          .shard_hub = hub_,
          .all_shards = links.all_shards,
          .publishes = publisher_,
          .shard_probes = probes_,
          .shard_turn = turn_,
          .shard_watchdog = watchdog_,
          .connections = connections_,
          .who = links.who,
          .schema_rules = links.schema_rules,
          .tickets = links.tickets,
          .sessions = sessions_,
          .clients = client_log_,
          .readers = readers_,
          .watched = links.watched,
          .sampler = links.sampler,
          .appends = links.appends,
          .rules = links.rules,
          .limits = api_settings_,
          .shared = links.limits,
          .is_leaving = links.is_leaving,
          .is_draining = links.is_draining,
          .metrics_text = links.metrics_text,
          .subscriptions_of = links.subscriptions_of,
          .list_readers = links.list_readers,
          .mirroring = links.mirroring,
      },
      plain_context_{turn_, watchdog_, probes_, sender_, connection_limits_},
      port_context_{turn_, watchdog_, probes_, sender_, connection_limits_, links.identity},
      crowd_clock_(loop_, crowd_period),
      crowd_watch_(watchdog_, [this](watchdog::clock::time_point) {
          if (!services_.shared.gate.is_crowded()) {
              room_maker_.reset();
          } else if (!room_maker_) {
              room_maker_.emplace(crowd_clock_, [this](watchdog::clock::time_point now) {
                  // Without room a health check may wait at the door.
                  connections_.make_room(now, services_.shared.gate.has_room() ? 1 : 20);
              });
          }
      }) {
    links.limits.gate.join(probes_);
    hub_.join_fanout();
}

shard::~shard() = default;

void shard::listen(const std::vector<net::listen_address>& at) {
    for (const net::listen_address& each : at)
        (each.is_unix() ? plain_listeners_ : port_listeners_)
            .emplace_back(loop_, each, services_.shared.gate, probes_);
}

void shard::start() {
    for (net::listener& each : plain_listeners_)
        accept_from(each, plain_context_);
    for (net::listener& each : port_listeners_)
        accept_from(each, port_context_);
    thread_ = std::thread{[this] { loop_.run(); }};
}

void shard::accept_from(net::listener& door, const net::connection_context& context) {
    net::listener::handler handler = [this, &context](boost::asio::ip::tcp::socket socket) {
        sessions_.spawn("session", api::run_session(std::move(socket), services_, context));
    };
    acceptor_jobs_.spawn("listener", door.run(std::move(handler)));
}

boost::asio::awaitable<std::size_t> shard::count_readers(std::string stream) {
    co_return hub_.readers_of(stream);
}

boost::asio::awaitable<std::vector<api::listed_reader>> shard::list_readers(api::reader_query asked
) {
    return readers_.list(std::move(asked));
}

void shard::take_settings(const config& changed) {
    api_settings_ = changed.api;
    connection_limits_ = changed.connections;
}

void shard::dismiss_readers() {
    hub_.begin_drain();
}

boost::asio::awaitable<void> shard::wait_for_sessions(std::chrono::steady_clock::time_point deadline
) {
    (void)co_await sessions_.join_until(deadline);
}

boost::asio::awaitable<void> shard::close_idle_connections() {
    connections_.begin_drain();
    co_return;
}

boost::asio::awaitable<void> shard::stop_listening() {
    for (std::list<net::listener>* const doors : {&plain_listeners_, &port_listeners_})
        for (net::listener& each : *doors)
            each.stop();
    co_await acceptor_jobs_.join();
}

boost::asio::awaitable<void> shard::cut_off_sessions() {
    connections_.abort_all();
    sessions_.cancel();
    co_await sessions_.join();
}

// The watchdog drives every deadline of a session, so it goes on until the last one has ended.
boost::asio::awaitable<void> shard::stop_loop() {
    co_await hub_.close();
    watchdog_.stop();
    crowd_clock_.stop();
    work_.reset();
}

void shard::join_thread() {
    if (thread_.joinable()) thread_.join();
}

} // namespace streamld::app
