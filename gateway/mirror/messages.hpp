#pragma once
// What a mirror asks its upstream (POST /streamld/mirror), and the answer. The question is JSON.
// The answer is one line of JSON and behind it the bytes of all payloads as they are stored.
// Unknown members are passed over, so that gateways of different versions understand each other.
// Values.

#include "store/carrier.hpp"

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

using cursor_map = std::map<std::string, store::offset_t>;
/// The mirrors that streams have come through: the id of a process, and a pattern.
using hop_set = std::set<std::pair<std::string, std::string>>;

struct list_place {
    std::string prefix;
    std::string after;
};

struct question {
    std::vector<std::string> patterns;
    std::string position; // In upstream's journal: what has changed since? Empty: begin now.
    cursor_map cursors;   // These streams, with the events behind these numbers.
    std::optional<list_place> list;    // The next streams by name, without events.
    std::chrono::milliseconds wait{0}; // For a change, if there is nothing else to say.
};

struct stream_news {
    store::stream_info info;                  // Not older than the events. It need not exist.
    std::vector<store::carried_event> events; // Without holes; they need not reach the head.
};

struct answer {
    std::string position;
    bool is_position_lost = false; // Upstream was restored: changes were missed.
    std::string listed_through;    // Empty: the list is at its end.
    hop_set hops;
    std::map<std::string, stream_news> streams;
};

[[nodiscard]] std::string encode(const question& asked);
[[nodiscard]] std::string encode(const answer& given);

/// Nothing: the text is no such message, or is beyond a limit.
[[nodiscard]] std::optional<question> parse_question(std::string_view text);
[[nodiscard]] std::optional<answer> parse_answer(std::string_view text);

} // namespace streamld::mirror
