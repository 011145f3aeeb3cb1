// How much of everything.

#include "config/table.hpp"
#include "store/event.hpp"

namespace streamld::app {

namespace {

constexpr std::size_t any_number = 10'000'000;
constexpr bounds<std::chrono::milliseconds> timeout_bounds{
    std::chrono::milliseconds{100}, std::chrono::minutes{10}};

} // namespace

setting_group limit_settings() {
    return {
        "limits",
        {
            reloadable(size_setting(
                "max-payload",
                "Maximum size of one event's payload. A larger event is rejected with status 413.",
                {1, store::payload_bytes_max},
                [](auto& all) -> auto& { return all.api.payload_bytes_max; }
            )),
            reloadable(number_setting(
                "max-batch",
                "Maximum number of events in one batch publish. A larger batch is rejected with "
                "status 413.",
                {1, 1'000'000},
                [](auto& all) -> auto& { return all.api.batch_events_max; }
            )),
            reloadable(size_setting(
                "max-body",
                "Maximum size of the request body of a batch publish. A larger body is rejected "
                "with status 413.",
                {1, std::size_t{1} << 30},
                [](auto& all) -> auto& { return all.api.body_bytes_max; }
            )),
            reloadable(number_setting(
                "max-connections",
                "Maximum number of client connections. Further clients receive status 429. With 0, "
                "the maximum is derived from the limit on open files.",
                {0, any_number},
                [](auto& all) -> auto& { return all.connections_max; }
            )),
            reloadable(number_setting(
                "max-connections-per-address",
                "Maximum number of connections from one client address. Further connections "
                "receive status 429. With 0, there is no limit.",
                {0, any_number},
                [](auto& all) -> auto& { return all.connections_per_address_max; }
            )),
            reloadable(number_setting(
                "max-http2-streams",
                "Maximum number of concurrent requests on one HTTP/2 connection. Each of them "
                "counts as a connection for --max-connections and --max-connections-per-address.",
                {1, 10'000},
                [](auto& all) -> auto& { return all.connections.http2_streams_max; }
            )),
            reloadable(duration_setting(
                "head-timeout",
                "Time allowed for receiving the headers of a request, counted from the first byte.",
                timeout_bounds,
                [](auto& all) -> auto& { return all.connections.head_timeout; }
            )),
            reloadable(duration_setting(
                "body-timeout",
                "Maximum pause while receiving a request body. The complete body must arrive "
                "within five times this duration.",
                timeout_bounds,
                [](auto& all) -> auto& { return all.connections.body_timeout; }
            )),
            reloadable(duration_setting(
                "write-timeout",
                "Time after which the gateway aborts a response or WebSocket whose client has "
                "stopped reading.",
                timeout_bounds,
                [](auto& all) -> auto& { return all.connections.write_timeout; }
            )),
            reloadable(number_setting(
                "max-subscriptions",
                "Maximum number of subscriptions on one WebSocket or SSE connection.",
                {1, any_number},
                [](auto& all) -> auto& { return all.api.subscriptions_per_connection_max; }
            )),
            reloadable(number_setting(
                "publish-rate",
                "Maximum number of publishes per second for each token, or for each client address "
                "if there is no token. A batch counts as one publish. Further publishes receive "
                "status 429. With 0, there is no limit.",
                {0, any_number},
                [](auto& all) -> auto& { return all.publishes_per_second_max; }
            )),
            reloadable(number_setting(
                "max-waiting-publishes",
                "Maximum number of publishes that can be queued for the store. Further publishes "
                "receive status 503.",
                {1, 16'384},
                [](auto& all) -> auto& { return all.waiting_publishes_max; }
            )),
        }};
}

} // namespace streamld::app
