#pragma once
// Work that the gateway does besides serving requests. A service that awaits the store derives from
// periodic_task, and one that blocks runs in a threaded_service. The main thread calls everything
// here except metrics().

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <string>
#include <string_view>

namespace streamld {

/// Whether the client that asks for metrics may see a stream's name.
using metrics_filter = std::function<bool(std::string_view stream)>;

class background_service {
public:
    virtual ~background_service() = default;

    virtual void start() = 0;

    /// Asks the service to end, and does not wait. It can be called again, and without start().
    virtual void stop() = 0;

    /// After stop(), waits until the service has ended. The store is still open.
    virtual boost::asio::awaitable<void> join() = 0;

    /// Returns Prometheus text. Any thread can call this, even if the service was never started.
    [[nodiscard]] virtual std::string metrics(const metrics_filter& /*is_visible*/) const {
        return {};
    }
};

} // namespace streamld
