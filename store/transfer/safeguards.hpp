#pragma once
// Safeguards are the keys of the metadata table that an export carries, because losing them would
// expose data. Each is a prefix followed by the name of a stream or a template. Pure; any thread.

#include "store/backend/retention_store.hpp"

#include <string_view>

namespace streamld::store {

/// The capture had conditions in the store that its streams were exported from.
inline constexpr const char* filtered_capture_prefix = "filtered_capture:";

[[nodiscard]] inline bool is_safeguard(std::string_view key) noexcept {
    return key.starts_with(protected_stream_prefix) || key.starts_with(filtered_capture_prefix);
}

/// Whether the safeguard applies to any stream whose name begins with `prefix`.
[[nodiscard]] inline bool covers_prefix(std::string_view safeguard, std::string_view prefix) {
    const std::string_view name = safeguard.substr(safeguard.find(':') + 1);
    const bool is_template = safeguard.starts_with(filtered_capture_prefix) && name.ends_with('}');
    return name.starts_with(prefix) ||
           (is_template && prefix.starts_with(name.substr(0, name.find('{'))));
}

} // namespace streamld::store
