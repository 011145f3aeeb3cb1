#pragma once
// The lines of the log that clients cause: a reader that has ended, a request that was refused. A
// crowd that leaves at once must not fill the disk, so some are left out, and it is said how many.
// One for each shard; single thread.

#include "auth/grant.hpp"
#include "base/line_allowance.hpp"
#include "base/watchdog.hpp"
#include "hub/live/cursor.hpp"
#include "metrics/probes.hpp"
#include "net/response.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::api {

/// Who reads a live answer: for the list of those who are there, and for the log at its end.
struct live_client {
    using clock = std::chrono::steady_clock;

    transport by;
    std::string address;
    clock::time_point since;
    auth::grant_ptr token; // Null on an open gateway, and while none was shown.
};

class client_log {
public:
    explicit client_log(watchdog& clock) noexcept : clock_(clock) {}

    ~client_log() { tell_left_out(); }

    client_log(const client_log&) = delete;
    client_log& operator=(const client_log&) = delete;

    /// One line for a connection, whatever it followed. Long-polls end all the time: only at the
    /// level debug.
    void ended(const live_client& who, ending why, const std::vector<reader_place>& places);

    /// Counts a line about a rejected request, and returns false if it must be suppressed.
    [[nodiscard]] bool may_log_rejection();

    /// A refusal on a WebSocket, where there is no HTTP response.
    void refused_message(
        const std::string& address, const std::string& reason, std::string_view stream = {}
    );

    /// Refused before there was a request.
    void refused(const std::string& address, const net::response& answer);

private:
    struct line_sort {
        std::string_view about;
        log::line_allowance allowance;
    };

    [[nodiscard]] bool has_room(line_sort& of);
    void tell_left_out();

    watchdog& clock_;
    line_sort ends_{"ended readers", {}};
    line_sort polls_{"ended long-polls", {}};
    line_sort refusals_{"refused requests", {}};
    live_client::clock::time_point tell_at_{};
    std::optional<watchdog::member> teller_; // Once something was left out.
};

} // namespace streamld::api
