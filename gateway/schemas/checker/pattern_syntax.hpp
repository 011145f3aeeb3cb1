#pragma once
// Translates an ECMAScript regular expression into the syntax that RE2 and PCRE2 share. It does not
// validate the expression; the engines do that. Pure; any thread.

#include <string>
#include <string_view>
#include <vector>

namespace streamld::schemas {

struct translated_pattern {
    /// The top-level parts in order. A group or a character class is one part.
    std::vector<std::string> parts;
    /// The first construct that PCRE2 must not be given, such as recursion. Usually empty.
    std::string unsupported;
    /// It has a group such as (?i), whose meaning differs between the engines outside ASCII.
    bool has_inline_flags = false;
};

[[nodiscard]] translated_pattern translate_pattern(std::string_view source);

} // namespace streamld::schemas
