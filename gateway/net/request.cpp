#include "net/request.hpp"

#include "base/ascii.hpp"

#include <algorithm>

namespace streamld::net {

namespace {

bool list_has(std::string_view list, std::string_view token) noexcept {
    for (;;) {
        const auto comma = list.find(',');
        if (equals_ignoring_case(trimmed(list.substr(0, comma)), token)) return true;
        if (comma == std::string_view::npos) return false;
        list.remove_prefix(comma + 1);
    }
}

} // namespace

bool request::lists(std::string_view name, std::string_view token) const noexcept {
    return std::any_of(headers.begin(), headers.end(), [=](const header_field& each) {
        return equals_ignoring_case(each.name, name) && list_has(each.value, token);
    });
}

} // namespace streamld::net
