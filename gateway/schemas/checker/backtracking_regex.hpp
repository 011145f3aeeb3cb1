#pragma once
// A regular expression matched by PCRE2, for what RE2 cannot do: lookarounds, backreferences, large
// counts and most Unicode properties. Backtracking can take exponential time, so every search has a
// limit on its work and its memory. Immutable; any thread.

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

namespace streamld::schemas {

class backtracking_regex {
public:
    struct outcome {
        std::optional<bool> is_found; // Absent if the search reached a limit.
        std::size_t steps = 0;
    };

    /// `source` is in PCRE2's syntax. Throws std::runtime_error if it is invalid, or if its
    /// compiled form needs more than `bytes_max`.
    backtracking_regex(std::string_view source, std::size_t bytes_max);

    /// `text` must be valid UTF-8.
    [[nodiscard]] outcome search(std::string_view text, std::size_t steps_max) const;

    /// The size of the compiled form.
    [[nodiscard]] std::size_t bytes() const noexcept;

    struct program;

private:
    std::shared_ptr<const program> program_;
};

} // namespace streamld::schemas
