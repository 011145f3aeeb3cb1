#pragma once
// Finds the consumers that keep a rule from deleting events, so that an operator can remove one
// that was forgotten. Moments are milliseconds since 1970. Pure; one thread.

#include "retention/decision.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::retention {

struct hold {
    std::string stream;  // For the consumer of a pattern, one of the streams that it holds back.
    std::string pattern; // Empty for the consumer of a stream.
    std::string consumer;
    std::int64_t events = 0; // Of that stream.
    std::int64_t since = 0;  // One of them has been due since then, or for longer.

    [[nodiscard]] const std::string& subject() const noexcept {
        return pattern.empty() ? stream : pattern;
    }
};

/// The command that deletes the consumer.
[[nodiscard]] std::string removal_command(const hold& of);

/// The leader passes its holds to the other gateways as text. Unknown text has no holds.
[[nodiscard]] std::string holds_text(const std::vector<hold>& holds);
[[nodiscard]] std::vector<hold> parse_holds(std::string_view text);

/// Has a limited size. A consumer that keeps working leaves it, and one that is stuck stays.
class hold_list {
public:
    void update(const findings& found, const decision& wanted, std::int64_t now);

    void forget(const std::string& stream) { holds_.erase(stream); }

    void clear() noexcept { holds_.clear(); }

    /// The keeper checks these in every round, so that a hold ends promptly.
    [[nodiscard]] std::vector<std::string> streams() const;

    /// The oldest few, without those that have just begun.
    [[nodiscard]] std::vector<hold> lasting(std::int64_t now) const;

private:
    struct tracked_hold : hold {
        store::offset_t due_through = 0; // The last event that was due at `since`.
    };

    std::map<std::string, tracked_hold> holds_; // By stream.
};

} // namespace streamld::retention
