#include "server/app.hpp"

#include "base/log.hpp"
#include "base/nothrow.hpp"
#include "base/periodic_task.hpp"
#include "encoding/frame.hpp"
#include "server/connection_budget.hpp"
#include "server/file_reloader.hpp"
#include "server/gateway.hpp"
#include "server/greeting.hpp"
#include "server/open_addresses.hpp"
#include "server/reload.hpp"
#include "server/service_manager.hpp"
#include "server/signals.hpp"
#include "store/errors.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include <csignal>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <poll.h>
#include <unistd.h>
#include <utility>

namespace streamld::app {

namespace {

constexpr std::chrono::seconds end_time{20}; // Behind the drain, to close the store.
constexpr periodic_task::options file_poll{
    "app", "cannot check the files for changes", std::chrono::milliseconds(500)};

/// So that connections never leave the store without a file or a connection of its own.
std::size_t descriptors_kept_by(const config& settings) {
    constexpr std::size_t files = 64; // The store's, standard streams, whatever is read.
    constexpr std::size_t of_a_shard = 8;
    return files + of_a_shard * settings.shards + settings.store.postgres.connections_max;
}

/// The process around a gateway: what it hears by signals, and what it tells its operator and the
/// service manager.
class process {
public:
    process(
        const config& settings,
        std::size_t descriptors,
        reloader::reader read_again,
        open_addresses& addresses
    )
        : addresses_(addresses), files_(settings),
          gateway_(loop_, settings, descriptors, [this] { return reloader_.figures(); }),
          reloader_(settings, std::move(read_again), gateway_.who(), [this](const config& changed) {
              return hand_out(changed);
          }) {
        gateway_.background().add<periodic_task>({}, loop_, file_poll, [this] {
            return poll_files();
        });
        gateway_.listen(addresses_);
        set_jsonld_context_url(base_url(facts()) + "/streamld/context.jsonld");
    }

    void run() {
        gateway_.start();
        // A script that reads the line may send a signal at once.
        await_hangup();
        for (const int signal : {SIGTERM, SIGINT})
            stops_.add(signal);
        greet();
        tell_ready();
        std::exception_ptr fault;
        boost::asio::co_spawn(loop_, live(), [this, &fault](std::exception_ptr error) {
            fault = std::move(error);
            hangups_.cancel();
            stops_.cancel();
            gateway_.background().stop();
        });
        loop_.run();
        gateway_.join_threads();
        if (fault) std::rethrow_exception(fault);
    }

private:
    /// For people, on standard output. Where programs read the log, it is one of its lines.
    void greet() {
        if (reloader_.in_force().log_format == log::format::json) {
            for (const net::listen_address& each : addresses_.all())
                log::write(
                    log::level::info,
                    "app",
                    "listening",
                    {{"url", url_of(each, gateway_.is_secure())}}
                );
            return;
        }
        // Whoever reads it may hang, and then signals must be heard all the same.
        pollfd output{STDOUT_FILENO, POLLOUT, 0};
        if (::poll(&output, 1, 0) > 0) std::cout << greeting(facts()) << std::flush;
        std::cout.clear(); // A lost greeting does not make the gateway's exit a failure.
    }

    [[nodiscard]] greeting_facts facts() {
        return {
            .addresses = addresses_.all(),
            .is_secure = gateway_.is_secure(),
            .asks_for_tokens = !gateway_.who().is_open(),
            .public_url = reloader_.in_force().api.public_url,
            .is_mirror = !reloader_.in_force().mirror.upstream.empty(),
            .is_replica = reloader_.in_force().hub.replica.is_enabled,
            .is_in_container = is_in_container(),
        };
    }

    /// Files are read on this thread, so no shard waits.
    void await_hangup() {
        hangups_.async_wait([this](const boost::system::error_code& ended, int) {
            // A wait begun during the drain would keep the loop from ending.
            if (ended || gateway_.is_draining()) return;
            tell_reloading();
            files_.reset(reloader_.in_force());
            reloader_.reload();
            if (!reloader_.figures().is_last_good) files_.retry_certificate();
            gateway_.keys().refresh();
            tell_ready();
            await_hangup();
        });
    }

    boost::asio::awaitable<void> poll_files() {
        co_return files_.poll(reloader_.in_force(), gateway_.identity(), gateway_.who());
    }

    /// What may change while serving, to all that use it. False: a part kept its old ones.
    bool hand_out(const config& changed) {
        log::set_level(changed.log_level);
        log::set_format(changed.log_format);
        return gateway_.take_settings(changed);
    }

    boost::asio::awaitable<void> live() {
        const auto [failed, signal] = co_await stops_.async_wait(nothrow);
        stops_.async_wait([](const boost::system::error_code& ec, int) {
            if (!ec) std::_Exit(1); // Asked twice: now.
        });
        const std::chrono::milliseconds limit = reloader_.in_force().api.drain;
        const std::chrono::milliseconds delay = reloader_.in_force().drain_delay;
        tell_stopping(delay + limit + end_time);
        co_await be_left(delay);
        log::write(
            log::level::info, "app", "draining", {{"signal", signal}, {"limit_ms", limit.count()}}
        );
        co_await gateway_.end(addresses_, limit, delay);
        log::write(log::level::info, "app", "ended");
    }

    /// Load balancers see that this gateway is not ready, and send nobody more. Until they do, it
    /// serves as before.
    boost::asio::awaitable<void> be_left(std::chrono::milliseconds delay) {
        gateway_.leave();
        if (delay.count() == 0) co_return;
        log::write(
            log::level::info,
            "app",
            "reporting not ready before the drain",
            {{"delay_ms", delay.count()}}
        );
        boost::asio::steady_timer timer{loop_, delay};
        co_await timer.async_wait(nothrow);
    }

    boost::asio::io_context loop_{1};
    // Heard from here on, so that one that comes during a long start is not lost.
    boost::asio::signal_set hangups_{loop_, SIGHUP};
    boost::asio::signal_set stops_{loop_};
    open_addresses& addresses_;
    file_reloader files_; // Created before the gateway reads the files.
    gateway gateway_;
    reloader reloader_;
};

} // namespace

int serve(const config& settings, std::function<config_result()> read_again) {
    handle_signals_of_start();
    log::outlive_crashes();
    const std::size_t descriptors = raise_descriptor_limit(descriptors_kept_by(settings));
    try {
        // What cannot be had is known before a store is made for it.
        open_addresses addresses;
        for (const net::listen_address& each : settings.listen)
            addresses.open(each, settings.socket_rights);
        process(settings, descriptors, std::move(read_again), addresses).run();
        return EXIT_SUCCESS;
    } catch (const store::error& fault) {
        log::write_last_words("the store cannot be opened: " + fault.detail());
    } catch (const std::exception& fault) {
        log::write_last_words(fault.what());
    }
    return EXIT_FAILURE;
}

} // namespace streamld::app
