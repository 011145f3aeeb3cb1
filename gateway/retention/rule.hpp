#pragma once
// The table of retention rules, and the names of a rule's fields. Values; any thread.

#include "rules/table.hpp"
#include "store/retention.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace streamld::retention {

using rules::scope_range;
using rules::source;
using rule_table = rules::table<store::retention_rule>;
using sourced_rule = rules::sourced<store::retention_rule>;

enum class unit { events, seconds, bytes, moment };

struct rule_limit {
    std::string_view member; // In JSON.
    std::string_view word;   // In settings and options.
    unit counted_in;
    std::optional<std::int64_t> store::retention_rule::*value;
};

/// The numeric fields of a rule. tombstoneAge only modifies keepLatest; see has_limit().
inline constexpr std::array<rule_limit, 7> rule_limits{{
    {"count", "count", unit::events, &store::retention_rule::count},
    {"age", "age", unit::seconds, &store::retention_rule::age},
    {"bytes", "bytes", unit::bytes, &store::retention_rule::bytes},
    {"expireAfter", "expire-after", unit::seconds, &store::retention_rule::expire_after},
    {"expireAt", "expire-at", unit::moment, &store::retention_rule::expire_at},
    {"closeAfter", "close-after", unit::seconds, &store::retention_rule::close_after},
    {"tombstoneAge", "tombstone-age", unit::seconds, &store::retention_rule::tombstone_age},
}};

struct rule_flag {
    std::string_view member; // In JSON.
    std::string_view word;   // In settings and options.
    bool store::retention_rule::*value;
    bool meaning = true; // The value that the word stands for, which is not the default.
};

inline constexpr std::array<rule_flag, 3> rule_flags{{
    {"guardConsumers", "even-unhandled", &store::retention_rule::guard_consumers, false},
    {"keepLatest", "keep-latest", &store::retention_rule::keep_latest},
    {"keepFromSnapshot", "keep-from-snapshot", &store::retention_rule::keep_from_snapshot},
}};

/// This word states the default.
inline constexpr std::string_view guard_word = "guard-consumers";

[[nodiscard]] inline bool trims_events(const store::retention_rule& rule) noexcept {
    return rule.count || rule.age || rule.bytes;
}

[[nodiscard]] inline bool ends_streams(const store::retention_rule& rule) noexcept {
    return rule.expire_after || rule.expire_at || rule.close_after;
}

[[nodiscard]] inline bool has_limit(const store::retention_rule& rule) noexcept {
    return trims_events(rule) || ends_streams(rule);
}

} // namespace streamld::retention
