#include "store/postgres/libpq/time_limits.hpp"

#include <algorithm>
#include <string>

namespace streamld::store::postgres {

namespace {

/// The caller binds the four limits. NULL stands for the default.
query set_limits_query(int server_version, bool is_local) {
    constexpr int first_with_transaction_timeout = 170000;
    std::string sql = "SELECT set_config('lock_timeout', $2, $1), "
                      "set_config('statement_timeout', $3, $1), "
                      "set_config('idle_in_transaction_session_timeout', $4, $1)";
    // A new value does not restart a running timer, so the first call stops it.
    if (server_version >= first_with_transaction_timeout)
        sql += ", set_config('transaction_timeout', '0', $1), set_config('transaction_timeout', "
               "$5, $1)";
    query settings(std::move(sql), is_local);
    settings.allow_prepare();
    return settings;
}

} // namespace

time_limits time_limits::within(std::chrono::milliseconds timeout) {
    using namespace std::chrono_literals;
    constexpr std::chrono::milliseconds response_time = 20ms;
    constexpr std::chrono::milliseconds longest = 240h; // The settings have 32 bits.
    const auto limit = std::clamp(timeout, 1ms, longest);
    // The last two limits close the session, so they leave time to end the transaction normally.
    return {
        .lock_wait = std::max(limit - response_time, 1ms),
        .statement = limit,
        .idle = limit + 1s,
        .transaction = 2 * limit + 1s};
}

time_limits time_limits::until(deadline_t deadline) {
    return within(
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now())
    );
}

query time_limits::to_query(int server_version) const {
    query settings = set_limits_query(server_version, is_local);
    for (const auto limit : {lock_wait, statement, idle, transaction})
        settings.bind(std::to_string(limit.count()));
    return settings;
}

query time_limits::restore_defaults(int server_version) {
    query settings = set_limits_query(server_version, true);
    for (int limit = 0; limit < 4; ++limit)
        settings.bind(std::optional<std::string_view>());
    return settings;
}

} // namespace streamld::store::postgres
