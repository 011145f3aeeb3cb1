#include "fuzz/local_gateway.hpp"

#include "fuzz/scratch_file.hpp"

#include <boost/asio/co_spawn.hpp>

#include <sys/socket.h>
#include <sys/un.h>

namespace streamld::fuzz {

namespace {

constexpr std::size_t connection_descriptors = 512;

app::config settings_in(const tests::temp_dir& folder, std::string_view tokens) {
    app::config settings;
    settings.listen = {{.path = folder.file("socket")}};
    settings.store_url = "sqlite:" + folder.file("store.db");
    if (!tokens.empty()) settings.credentials.tokens = scratch_file(tokens);
    settings.api.durable_path = "/ds";
    settings.api.token_cookie = "token";
    settings.api.allowed_origins = {"https://*.example"};
    settings.api.may_deflate_websockets = true;
    require(settings.api.trusted_proxies.add("unix"), "a Unix socket can be trusted");
    // Within the reach of an input.
    settings.api.payload_bytes_max = 256;
    settings.api.batch_events_max = 8;
    settings.connections.target_bytes_max = 600;
    settings.connections.head_bytes_max = 800;
    return settings;
}

int connect_to(const std::string& path) {
    sockaddr_un address{.sun_family = AF_UNIX};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    const int client = ::socket(AF_UNIX, SOCK_STREAM, 0);
    const int outcome = ::connect(client, reinterpret_cast<sockaddr*>(&address), sizeof address);
    require(outcome == 0, "the gateway takes a connection");
    return client;
}

} // namespace

local_gateway::local_gateway(std::string_view tokens)
    : settings_(settings_in(folder_, tokens)), work_(main_loop_.get_executor()),
      gateway_(main_loop_, settings_, connection_descriptors, [] { return reload_figures{}; }) {
    addresses_.open(settings_.listen.front(), settings_.socket_rights);
    gateway_.listen(addresses_);
    gateway_.start();
    main_thread_ = std::thread([this] { main_loop_.run(); });
}

local_gateway::~local_gateway() {
    const auto ended = [](std::exception_ptr fault) { require(!fault, "the gateway ends well"); };
    boost::asio::co_spawn(main_loop_, gateway_.end(addresses_, settings_.api.drain, {}), ended);
    work_.reset();
    main_thread_.join();
    gateway_.join_threads();
}

std::string local_gateway::answer(std::string_view bytes) const {
    // To a stream or a WebSocket the end means that the client has left, and needs no answer.
    const bool is_whole_get = bytes.starts_with("GET ") && contains(bytes, "\r\n\r\n");
    return answer(bytes, [&](std::string_view received) {
        return !is_whole_get || !received.empty();
    });
}

// libFuzzer's clock is a signal, which interrupts calls.
std::string local_gateway::answer(
    std::string_view bytes, const std::function<bool(std::string_view)>& is_enough
) const {
    const int client = connect_to(settings_.listen.front().path);
    while (!bytes.empty()) {
        const auto sent =
            TEMP_FAILURE_RETRY(::send(client, bytes.data(), bytes.size(), MSG_NOSIGNAL));
        if (sent < 0) break;
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    std::string received;
    for (char piece[16 * 1024];;) {
        if (is_enough(received)) ::shutdown(client, SHUT_WR);
        const auto count = TEMP_FAILURE_RETRY(::recv(client, piece, sizeof piece, 0));
        if (count <= 0) break;
        received.append(piece, static_cast<std::size_t>(count));
    }
    ::close(client);
    return received;
}

} // namespace streamld::fuzz
