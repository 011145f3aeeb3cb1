#pragma once
// The client of one WebSocket, as all parts of its session see it. Single thread.

#include "api/exchange/access.hpp"
#include "api/services/services.hpp"
#include "api/websocket/websocket_answers.hpp"
#include "api/websocket/websocket_message.hpp"
#include "net/websocket/connection.hpp"

namespace streamld::api {

inline constexpr net::close_cause try_again_later{1013, ending::store_failed};

struct websocket_client {
    shard_services& shard;
    std::unique_ptr<net::websocket_connection> connection;
    access rights;
    live_client who = {};
    std::shared_ptr<const own_names> names = {};
    std::uint64_t address_key = 0; // Limits its publishes if it has no token.
    bool is_jsonld = false;

    [[nodiscard]] wire_format format() const noexcept {
        return {
            connection->has_compression() ? framing::websocket_deflate : framing::websocket,
            is_jsonld ? frame_content::jsonld : frame_content::envelope};
    }

    void send(std::string json) const {
        if (is_jsonld) json = with_context(std::move(json));
        connection->send_reply(json);
    }

    void log_rejection(const std::string& reason, std::string_view stream = {}) const {
        shard.client_log.refused_message(who.address, reason, stream);
    }

    void reject(const problem& why, std::string_view ref_json, std::string_view stream = {}) const {
        log_rejection(why.log_reason(), stream);
        send(why.to_message(ref_json));
    }
};

} // namespace streamld::api
