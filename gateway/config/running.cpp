// How it works while it runs, and how it ends.

#include "config/table.hpp"
#include "hub/live/fanout.hpp"
#include "net/sender.hpp"

namespace streamld::app {

namespace {

using std::chrono::milliseconds;

setting shards() {
    setting row = number_setting(
        "shards",
        "Number of shards. A shard is a thread with its own event loop that serves a share of the "
        "connections.",
        {1, shards_max},
        [](auto& all) -> auto& { return all.shards; }
    );
    row.shown_default = "one per CPU core"; // The help must be the same on every machine.
    return row;
}

std::string read_io_uring(const std::string& text, bool& to) {
    if (text != "auto" && text != "on" && text != "off")
        return "must be auto, on or off, not '" + text + "'";
    to = text != "off" && net::sender::can_batch();
    return text == "on" && !to
               ? "is on, but this kernel or container does not allow io_uring; use auto or off"
               : "";
}

setting io_uring() {
    setting row = one_value(
        {"io-uring", "auto|on|off"},
        "Whether the gateway uses io_uring to send to many clients with one system call. With "
        "`auto`, it uses io_uring if the kernel allows it. With `on`, it refuses to start without "
        "io_uring.",
        [](auto& all) -> auto& { return all.is_batching_sends; },
        &read_io_uring,
        [](bool value) { return std::string(value ? "on" : "off"); }
    );
    row.shown_default = "auto";
    return row;
}

} // namespace

setting_group running_settings() {
    return {
        "runtime and shutdown",
        {
            shards(),
            size_setting(
                "cache-size",
                "How much memory each shard uses to cache the newest events of streams that have "
                "subscribers. Patterns have a separate cache of half this size. A subscriber that "
                "falls behind the cache reads from the store. The summaries of buckets can use "
                "twice this size for all shards together. Under a low memory limit, the default is "
                "smaller.",
                {std::size_t{1} << 20, std::size_t{1} << 30},
                [](auto& all) -> auto& { return all.hub.tail_bytes_max; }
            ),
            io_uring(),
            reloadable(duration_setting(
                "heartbeat",
                "Interval between keep-alive messages on an idle subscription. Keep it shorter "
                "than the idle timeout of any proxy. Clients may time out if the interval exceeds "
                "30s.",
                {milliseconds{500}, milliseconds{300'000}},
                [](auto& all) -> auto& { return all.api.heartbeat; }
            )),
            reloadable(on_off_setting(
                "http-compression",
                "Whether the gateway compresses pages and NDJSON ranges for clients that accept "
                "gzip.",
                [](auto& all) -> auto& { return all.api.may_gzip_reads; }
            )),
            reloadable(on_off_setting(
                "websocket-compression",
                "Whether the gateway compresses messages (permessage-deflate) for WebSocket "
                "clients that offer compression.",
                [](auto& all) -> auto& { return all.api.may_deflate_websockets; }
            )),
            reloadable(duration_setting(
                "drain",
                "Maximum time that the gateway waits at shutdown for requests to finish and "
                "clients to disconnect.",
                {milliseconds{0}, milliseconds{600'000}},
                [](auto& all) -> auto& { return all.api.drain; }
            )),
            reloadable(duration_setting(
                "drain-delay",
                "How long the gateway continues to serve after SIGTERM or SIGINT before it starts "
                "to disconnect clients. During this time /readyz returns 503, so that a load "
                "balancer can stop sending new clients, and keep-alive clients are asked to "
                "reconnect.",
                {milliseconds{0}, milliseconds{600'000}},
                [](auto& all) -> auto& { return all.drain_delay; }
            )),
        }};
}

} // namespace streamld::app
