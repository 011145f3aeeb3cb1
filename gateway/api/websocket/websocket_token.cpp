#include "api/websocket/websocket_token.hpp"

#include "auth/policy.hpp"

namespace streamld::api {

constexpr std::size_t message_overhead_max = 64UZ * 1024;    // In addition to the largest payload.
constexpr std::size_t first_message_bytes_max = 32UZ * 1024; // Enough for a token.
constexpr std::chrono::seconds token_patience{10};

constexpr net::close_cause grants_changed{1012, ending::reconfigured};
constexpr net::close_cause token_wanted{4401, ending::unauthorized};
constexpr net::close_cause token_expired{4401, ending::expired};

websocket_token::websocket_token(
    websocket_client& client,
    websocket_subscriptions& subscriptions,
    std::vector<subscribe_request> waiting
)
    : client_(client), subscriptions_(subscriptions), waiting_(std::move(waiting)) {
    update_message_limit();
}

void websocket_token::update_message_limit() {
    const bool is_unidentified =
        !client_.rights.is_known() ||
        (client_.rights.is_anonymous() && !client_.rights.may(auth::right::publish, {}));
    client_.connection->set_message_limit(
        is_unidentified ? first_message_bytes_max
                        : client_.shard.settings.payload_bytes_max + message_overhead_max
    );
}

boost::asio::awaitable<void> websocket_token::authenticate(const websocket_message& message) {
    message.check_members();
    const std::string token = message.text("token");
    auth::authenticator& tokens = client_.shard.shared.authenticator;
    if (!tokens.is_open()) {
        auth::rejection rejected;
        auth::grant_ptr allowed = tokens.identify(token, &rejected);
        if (!allowed && rejected.fetch.source) {
            co_await wait_for_keys(client_.shard, rejected.fetch);
            allowed = tokens.identify(token, &rejected);
        }
        if (!allowed) {
            client_.log_rejection("token rejected: " + rejected.reason);
            const auto code = rejected.is_temporary ? try_again_later : token_wanted;
            client_.connection->start_close(code, rejected.detail);
            co_return;
        }
        client_.who.token = allowed;
        client_.rights = access(std::move(allowed));
        update_message_limit();
        subscriptions_.apply_rights();
    }
    websocket_start start = co_await open_subscriptions(client_, std::exchange(waiting_, {}));
    if (!message.ref_json().empty()) client_.send(authenticated_answer(message.ref_json()));
    subscriptions_.begin(std::move(start));
}

void websocket_token::close_for_missing_token() {
    client_.connection->start_close(token_wanted, "a token is required");
}

void websocket_token::check(watchdog::clock::time_point now) {
    if (!client_.rights.is_known()) {
        if (now >= client_.who.since + token_patience) close_for_missing_token();
        return;
    }
    const std::optional<ending> why = client_.rights.why_ended();
    if (!why) return;
    subscriptions_.stop_all(*why);
    if (why == ending::reconfigured)
        return client_.connection->start_close(grants_changed, "the gateway's grants have changed");
    const std::string_view reason = why == ending::expired
                                        ? auth::token_rejection(client_.rights.allowed().get())
                                        : "the ticket is in use by another connection";
    client_.connection->start_close(token_expired, reason);
}

} // namespace streamld::api
