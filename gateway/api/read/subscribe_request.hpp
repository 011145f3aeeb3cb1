#pragma once
// What a client wants to read, and where it starts. Every transport parses its query or message
// with these functions. They are pure, and throw problem for invalid input.

#include "api/http/parameters.hpp"
#include "base/name_pattern.hpp"
#include "hub/common/read_notice.hpp"
#include "hub/next_step.hpp"
#include "hub/pattern/journal_position.hpp"
#include "hub/reads/shared_reads.hpp"
#include "hub/views/view.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace streamld::api {

struct backward_limits;
class last_search;

struct pattern_request {
    name_pattern names;
    std::optional<journal_position> after; // Overrides the other start options.
};

struct subscribe_request {
    std::string stream;
    store::start_point start;
    std::string epoch; // Empty if the client has named none.
    // Set for a table reader; see cursor. offset_max stands for from=latest.
    std::optional<store::offset_t> latest_through;
    std::optional<store::offset_t> newest_rows; // The `last` of from=latest.
    std::optional<pattern_request> pattern;     // Replaces `stream`.
    view_options view;
    std::chrono::steady_clock::time_point received_at = std::chrono::steady_clock::now();
    read_kind kind = read_kind::live;
    std::optional<store::offset_t> through; // A page or range ends here instead of at the head.
    std::optional<std::int64_t> until_ms;   // locate_end() derives `through` from this time.
    // The next two apply only to read_kind::page.
    read_size page_size;
    const backward_limits* backward = nullptr; // Must outlive the read.
    std::optional<search_cursor> search;       // Continues the search for `last`.
    bool is_strict = false;                    // See open_request for these two.
    bool allows_lost_rows = false;
    bool waits_for_mirror = false; // Even if it is a range or a page.
    bool includes_kept = false;    // See open_request.
    bool accepts_batches = false;  // See websocket_sink.
    // The client handles the notice `snapshot-trimmed`, so that is not a gap.
    bool allows_missing_snapshot = false;
    // Set if the search for `last` continues to its end; see last_search.hpp.
    std::shared_ptr<last_search> full_search;

    /// The newest event that the client knows to exist, or 0.
    [[nodiscard]] store::offset_t known_head() const noexcept {
        if (start.kind != store::start_kind::after || is_from_latest()) return 0;
        return std::max(start.value, latest_through.value_or(0));
    }

    [[nodiscard]] bool is_from_latest() const noexcept {
        return latest_through == store::offset_max;
    }

    [[nodiscard]] const std::string& name() const noexcept {
        return pattern ? pattern->names.text : stream;
    }
};

/// A query parameter of every read, and a field of a WebSocket's SubscriptionRequest.
struct read_option {
    std::string_view name;
    void (*parse)(const std::string& text, subscribe_request& into);
    bool is_start = false;  // A request can have only one start option.
    bool is_number = false; // In a WebSocket message.
    bool supports_patterns = false;
    bool is_flag = false;           // A boolean in a WebSocket message.
    std::size_t count_max = 1;      // If more than 1, a WebSocket message can have an array.
    std::string_view member = name; // The name in a WebSocket message.
};

/// To add an option such as `since` to all transports, add it to this table in
/// subscribe_request.cpp.
[[nodiscard]] std::span<const read_option> read_options() noexcept;

/// The names of read_options(), followed by `others`.
[[nodiscard]] std::vector<std::string_view> with_read_options(std::vector<std::string_view> others);

/// `when_absent` applies if there is no start option: `live` or `oldest`.
[[nodiscard]] subscribe_request
read_subscribe_request(std::string stream, const parameters& query, store::start_kind when_absent);

[[nodiscard]] bool names_pattern(const parameters& query) noexcept;

/// Parses `match` or `prefix`.
[[nodiscard]] name_pattern read_name_pattern(const parameters& query);

/// The text under which the positions of a pattern's consumers are stored. Throws problem.
[[nodiscard]] std::string consumer_pattern(const name_pattern& names);

/// The same as read_subscribe_request(), for a query with `match` or `prefix`.
[[nodiscard]] subscribe_request read_pattern_subscription(
    const parameters& query, store::start_kind when_absent = store::start_kind::live
);

/// Parses a pattern's position. `name` is the parameter or header, for the error message.
[[nodiscard]] journal_position read_position(std::string_view name, std::string_view text);

/// Returns `text` if it is an epoch.
[[nodiscard]] std::string read_epoch(std::string text);

/// Parses `strict`, whose default depends on the start option of `into`.
void read_strictness(const parameters& query, subscribe_request& into);

/// True for 16 lowercase hexadecimal digits.
[[nodiscard]] bool is_epoch(std::string_view text) noexcept;

} // namespace streamld::api
