#pragma once
// What the JSON-LD contexts of a payload define, as far as it decides whether the payload can be
// expanded. Points into the payload, and to the context around it. Single thread.

#include <boost/json/value.hpp>

#include <algorithm>
#include <map>
#include <string_view>

namespace streamld {

class linked_context {
public:
    linked_context() = default;

    /// The context of a place within another's; `outer` outlives it.
    [[nodiscard]] static linked_context within(const linked_context& outer);

    /// Adds what the value of an @context defines. False if JSON-LD 1.1 makes it an error.
    [[nodiscard]] bool read(const boost::json::value& context);

    /// A context that stands elsewhere may define anything.
    [[nodiscard]] bool is_open() const noexcept { return is_open_; }

    /// The part `name` of a term's definition, or null.
    [[nodiscard]] const boost::json::value*
    part_of(std::string_view term, std::string_view name) const noexcept;

    /// The keyword that `name` is or stands for, or empty.
    [[nodiscard]] std::string_view keyword_of(std::string_view name) const noexcept;

    /// Names without a meaning are left out when the payload is expanded, with all that they hold.
    [[nodiscard]] bool has_meaning(std::string_view name) const noexcept;

private:
    [[nodiscard]] const boost::json::value* find(std::string_view term) const noexcept;
    [[nodiscard]] std::string_view target_of(std::string_view term) const noexcept;
    [[nodiscard]] bool leads_somewhere(std::string_view text, int steps = 0) const noexcept;
    [[nodiscard]] bool is_sound(std::string_view term, const boost::json::value& definition) const;
    [[nodiscard]] bool is_part_sound(std::string_view name, const boost::json::value& part) const;
    [[nodiscard]] bool read_setting(std::string_view name, const boost::json::value& value);

    const linked_context* outer_ = nullptr;
    std::map<std::string_view, const boost::json::value*> terms_;
    bool has_default_ = false; // @vocab: each name means something.
    bool is_open_ = false;
};

/// Is it one of the words that JSON-LD keeps for itself?
[[nodiscard]] bool is_linked_keyword(std::string_view name) noexcept;

/// The text of a string, or nothing.
[[nodiscard]] std::string_view text_of(const boost::json::value& value) noexcept;

[[nodiscard]] bool is_text_direction(const boost::json::value& value) noexcept;

/// Does `judge` say yes to each element of an array, or to the value alone?
template <typename Judge>
[[nodiscard]] bool is_each(const boost::json::value& value, Judge judge) {
    return value.is_array() ? std::ranges::all_of(value.get_array(), judge) : judge(value);
}

} // namespace streamld
