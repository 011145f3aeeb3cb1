#include "bench/setting.hpp"

#include "bench/process_probe.hpp"

#include <stdexcept>
#include <unistd.h>

namespace streamld::bench {

setting read_setting(options& given) {
    pin_to_core(static_cast<int>(given.number("cpu", -1)));
    raise_file_limit();
    return {
        .server =
            {given.text("host", "127.0.0.1"),
             static_cast<std::uint16_t>(given.number("port", 8080))},
        .pids = given.numbers("pid"),
        .spoken = dialect_named(given.text("protocol", "websocket")),
        .stream = given.text("stream", "bench" + std::to_string(getpid())),
        .payload_bytes = static_cast<std::size_t>(given.number("bytes", 256)),
        .seconds = given.seconds("seconds", 5),
    };
}

setting read_setting_with_tls(options& given) {
    auto result = read_setting(given);
    auto& server = result.server;
    server.has_tls = given.flag("tls");
    server.http2_streams = static_cast<std::size_t>(given.number("http2-streams", 0));
    if (server.http2_streams > 0 && (!server.has_tls || result.spoken.name != "sse"))
        throw std::runtime_error("--http2-streams requires --tls and --protocol sse");
    return result;
}

} // namespace streamld::bench
