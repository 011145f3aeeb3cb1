#pragma once
// The warnings of `read` and `tail` that their output is incomplete. The gateway gives the reasons
// (docs/reference/events.md#incomplete-reads), and each is printed once on standard error, however
// often the command reconnects. One thread.

#include "cli/client/answer.hpp"
#include "cli/common/command.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace streamld::app {

/// True if the response says that the read is incomplete for this reason.
[[nodiscard]] bool has_reason(const http_client::response& head, std::string_view reason);

class read_warnings {
public:
    read_warnings(const invocation& call, const http_client::target& gateway);

    /// Warns of the reasons in a response's headers.
    void add_reasons(const http_client::response& head);

    /// Asks the gateway why the events after a cursor are missing, because a gap does not
    /// distinguish a trim from compaction. It can be called while another response is open.
    void explain_gap(std::string_view stream, std::int64_t after);

    /// Reports a change in either direction.
    void set_stale(bool is_stale);

    /// The value of the parameter `allowLostRows`, which is empty until the gateway reports a loss.
    [[nodiscard]] std::string allow_lost_rows() const;

private:
    void warn(std::string_view subject, std::string_view reason);

    bool is_pattern_;
    bool is_table_;
    std::string subject_;
    http_client::connection gateway_;
    std::set<std::string> reported_;
    int lookups_left_ = 100; // A pattern can have a gap in each of very many streams.
};

} // namespace streamld::app
