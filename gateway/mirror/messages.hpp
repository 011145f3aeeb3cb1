#pragma once
// What a mirror asks its upstream (POST /streamld/mirror), and the answer. The question is JSON.
// The answer is one line of JSON and behind it the bytes of all payloads as they are stored.
// Unknown members are passed over, so that gateways of different versions understand each other.
// Values.

#include "store/transfer/records.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace streamld::mirror {

inline constexpr std::string_view answer_type = "application/vnd.streamld.mirror";
inline constexpr std::size_t streams_max = 500; // Of cursors, of a list, and of news.
inline constexpr std::chrono::milliseconds wait_max{10'000};
inline constexpr std::size_t divisor_max = 512;
using cursor_map = std::map<std::string, store::offset_t>;
/// The mirrors that streams have come through: the id of a process, and a pattern.
using hop_set = std::set<std::pair<std::string, std::string>>;

struct name_range {
    std::string prefix;
    std::string after;
    std::string through; // Inclusive. Empty: the range has no end.

    [[nodiscard]] bool reaches(const std::string& name) const noexcept {
        return through.empty() || name <= through;
    }
};

/// How far a gateway has copied the requested streams. An origin is always current.
enum class progress : std::uint8_t { current, lagging, incomplete };

struct question {
    std::vector<std::string> patterns;
    std::string position; // In upstream's journal: what has changed since? Empty: begin now.
    cursor_map cursors;   // These streams, with the events behind these numbers.
    std::optional<name_range> list;         // The first streams of the range, without events.
    std::optional<name_range> compare;      // The digest of the range (digest.hpp).
    std::chrono::milliseconds wait{0};      // For a change, if there is nothing else to say.
    std::optional<progress> known_progress; // Any other one ends the wait.
    std::size_t divisor = 1;                // Divides the limits on the size of the answer.
    std::string known_stale; // The digest of the last answer::stale. Any other list ends the wait.

    [[nodiscard]] std::size_t share_of(std::size_t limit) const noexcept {
        return std::max<std::size_t>(1, limit / divisor);
    }
};

/// All kept events of a range, as of the bounds in the same stream_news.
struct kept_page {
    store::offset_t after = 0;
    store::offset_t through = 0;
    std::vector<store::transfer_event> events;
};

struct stream_news {
    store::stream_info info;                   // Not older than the events. It need not exist.
    std::vector<store::transfer_event> events; // Without holes; they need not reach the head.
    kept_page kept = {};
    store::offset_t deleted_head = 0; // Of a stream that was deleted and created again.
};

struct answer {
    std::string store_id; // Of upstream's store; a restore keeps it. Empty: unknown.
    std::string position;
    bool is_position_lost = false; // Upstream was restored: changes were missed.
    std::string listed_through;    // Empty: the list is at its end.
    std::string digest;            // Empty if the range is too large, or none was requested.
    bool has_more = false;         // The journal has entries after `position`.
    progress upstream = progress::current;
    std::set<std::string> denied;     // Patterns of which the token may read no name.
    std::set<std::string> restricted; // Patterns of which it may read only some names.
    std::set<std::string> unreadable; // Cursors that it may not read; they appear as missing.
    bool is_cut = false;              // The connection broke, and some events did not arrive.
    std::vector<std::string> stale;   // The names and patterns of the upstream's stale streams.
    bool is_stale_unchanged = false;  // `stale` is omitted, because the mirror knows it.
    hop_set hops;
    std::map<std::string, stream_news> streams;
};

[[nodiscard]] std::string encode(const question& asked);
[[nodiscard]] std::string encode(const answer& given);

/// Nothing: the text is no such message, or is beyond a limit.
[[nodiscard]] std::optional<question> parse_question(std::string_view text);
[[nodiscard]] std::optional<answer> parse_answer(std::string_view text);

/// Parses the start of an answer, and keeps the events that arrived completely.
[[nodiscard]] std::optional<answer> parse_cut_answer(std::string_view text);

} // namespace streamld::mirror
