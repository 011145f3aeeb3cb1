#include "auth/pattern_template.hpp"

#include "auth/claims.hpp"
#include "base/ascii.hpp"
#include "base/percent_encoding.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>
#include <utility>

namespace streamld::auth {

namespace {

/// Letters, digits and `%` occur in encoded values, so they cannot mark where a value ends.
bool can_delimit_value(char c) noexcept {
    return c >= ' ' && c <= '~' && !is_letter_or_digit(c) &&
           std::string_view("*%{}").find(c) == std::string_view::npos;
}

} // namespace

pattern_template::pattern_template(std::string text) : text_(std::move(text)) {
    constexpr auto none = std::string::npos;
    const auto invalid = [this](const char* rule) {
        return std::invalid_argument("in the pattern " + text_ + ", " + rule);
    };
    std::size_t literal = 0;
    for (auto open = text_.find_first_of("{}"); open != none;
         open = text_.find_first_of("{}", literal)) {
        const auto close = text_.find_first_of("{}", open + 1);
        if (text_[open] != '{' || close == none || text_[close] != '}' || close == open + 1 ||
            (open > 0 && text_[open - 1] == '$') || text_[open + 1] == ' ' ||
            text_[close - 1] == ' ')
            throw invalid("a placeholder must have the form {CLAIM}");
        const std::string neighbors =
            (open > 0 ? text_.substr(open - 1, 1) : "") + text_.substr(close + 1, 1);
        if (!std::ranges::all_of(neighbors, can_delimit_value))
            throw invalid("a placeholder must be separated from the rest by punctuation such as "
                          "`.` or `/`, as in user.{sub}.*");
        if (text_.find('*') < open && text_.find('*', close) != none)
            throw invalid("a placeholder must not stand between two wildcards, because its value "
                          "could then match any part of another user's stream name");
        std::set<char> encoded{'%', '*'};
        encoded.insert(neighbors.begin(), neighbors.end());
        placeholders_.push_back(
            {text_.substr(literal, open - literal),
             text_.substr(open + 1, close - open - 1),
             {encoded.begin(), encoded.end()}}
        );
        literal = close + 1;
    }
    suffix_ = text_.substr(literal);
}

std::vector<std::string> pattern_template::expand(const boost::json::object& claims) const {
    std::vector<std::string> patterns{""};
    for (const placeholder& next : placeholders_) {
        const auto values = claim_values(claims, next.claim);
        if (!values)
            throw std::invalid_argument(
                "its `" + next.claim +
                "` claim is not a string, an integer, an array of these or an object"
            );
        if (patterns.size() * values->size() > expansions_max)
            throw std::invalid_argument(
                "its claims expand " + text_ + " to more than " + std::to_string(expansions_max) +
                " patterns"
            );
        std::vector<std::string> longer;
        for (const std::string& start : patterns)
            for (const std::string& value : *values)
                longer.push_back(
                    start + next.prefix + percent_encode_only(value, next.encoded_characters)
                );
        patterns = std::move(longer);
    }
    for (std::string& pattern : patterns)
        pattern += suffix_;
    return patterns;
}

std::string_view pattern_template::first_claim() const noexcept {
    if (!has_placeholders()) return {};
    return placeholders_.front().claim;
}

bool pattern_template::has_same_prefix(const pattern_template& other) const noexcept {
    return has_placeholders() && other.has_placeholders() &&
           placeholders_.front().prefix == other.placeholders_.front().prefix;
}

bool pattern_template::conflicts_with(const pattern_template& other) const {
    for (std::size_t i = 0; i < std::min(placeholders_.size(), other.placeholders_.size()); ++i) {
        const placeholder& ours = placeholders_[i];
        const placeholder& theirs = other.placeholders_[i];
        if (ours.prefix != theirs.prefix) return false;
        if (ours.encoded_characters != theirs.encoded_characters) return true;
    }
    return false;
}

} // namespace streamld::auth
