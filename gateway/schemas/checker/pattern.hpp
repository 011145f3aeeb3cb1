#pragma once
// A regular expression as JavaScript writes it, matched by RE2 in linear time and without
// recursion. Immutable; any thread.

#include "schemas/checker/walk.hpp"

namespace streamld::schemas {

class pattern {
public:
    /// Throws std::runtime_error with what RE2 cannot do.
    explicit pattern(std::string_view source);

    [[nodiscard]] bool is_found_in(std::string_view text, walk& way) const;

    /// In RE2's instructions.
    [[nodiscard]] std::size_t size() const noexcept { return size_; }

private:
    struct condition;
    void add(const std::string& expression, bool is_wanted);

    std::vector<std::shared_ptr<const condition>> conditions_;
    std::size_t size_ = 0;
    std::size_t width_ = 0; // About how many of them one byte can meet.
};

/// Empty for a format that is only a note.
[[nodiscard]] std::string pattern_of_format(std::string_view name);

} // namespace streamld::schemas
