#pragma once
// A view says which of a stream's events a reader wants (docs/reference/filters.md). Readers with
// equal views share the work of applying them. These are values, for any thread.

#include "store/requests.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld {

[[nodiscard]] inline bool is_tombstone(const store::event_view& event) noexcept {
    return event.content_type == store::tombstone_content_type;
}

/// One `where` condition.
struct payload_condition {
    std::string pointer; // A JSON Pointer.
    std::string value;   // A JSON scalar.

    friend auto operator<=>(const payload_condition&, const payload_condition&) = default;
};

/// Tests conditions against one event. It validates the payload once and caches the values that it
/// finds, because many filters differ only in the value that they expect. The event's bytes and the
/// conditions must outlive it.
class payload_matcher {
public:
    explicit payload_matcher(const store::event_view& event);

    /// A tombstone meets all conditions.
    [[nodiscard]] bool meets(const std::vector<payload_condition>& conditions);

    /// The JSON text at the pointer, or an empty string.
    [[nodiscard]] std::string_view value_at(std::string_view pointer);

private:
    bool is_tombstone_;
    std::string_view json_; // Empty if the payload is not valid JSON.
    std::vector<std::pair<std::string_view, std::string_view>> values_; // By pointer.
};

/// The lists are sorted and have no duplicates, so that equivalent views compare equal.
struct view_options {
    std::vector<std::string> keys; // Any of them. If empty, all keys match.
    std::string key_prefix;
    std::vector<payload_condition> conditions; // All must hold.
    bool sends_removals = false;               // Set only if there are conditions.
    std::chrono::milliseconds conflate{0};
    bool omits_deleted_rows = false; // From the load of a table. Later tombstones are sent.

    [[nodiscard]] bool is_filtered() const noexcept {
        return !keys.empty() || !key_prefix.empty() || !conditions.empty();
    }

    [[nodiscard]] bool is_conflated() const noexcept { return conflate.count() > 0; }

    /// Such a reader needs only the newest event of a key, so it continues through compaction.
    [[nodiscard]] bool keeps_table() const noexcept { return sends_removals || is_conflated(); }

    /// True for all events or those of one key, which the store and a plain tail can serve
    /// directly.
    [[nodiscard]] bool is_simple() const noexcept {
        return keys.size() <= 1 && key_prefix.empty() && conditions.empty() && !is_conflated() &&
               !omits_deleted_rows;
    }

    /// The key that the store's index can search for, or an empty string.
    [[nodiscard]] std::string only_key() const {
        return keys.size() == 1 ? keys.front() : std::string();
    }

    [[nodiscard]] bool matches_key(std::string_view key) const noexcept;

    /// Checks the key and the conditions.
    [[nodiscard]] bool matches(const store::event_view& event) const;

    friend auto operator<=>(const view_options&, const view_options&) = default;
};

} // namespace streamld
