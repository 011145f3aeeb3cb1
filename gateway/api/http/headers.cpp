#include "api/http/headers.hpp"

#include "api/http/problem.hpp"
#include "base/ascii.hpp"

namespace streamld::api {

std::optional<std::string_view> single_header(const net::request& head, std::string_view name) {
    const auto value = head.find(name);
    if (value && head.count(name) > 1)
        throw problem(
            kind::invalid_parameter, "header " + std::string(name) + " appears more than once"
        );
    return value;
}

std::string joined_header(const net::request& head, std::string_view name) {
    std::string list;
    for (const auto& field : head.headers) {
        if (!equals_ignoring_case(field.name, name)) continue;
        if (!list.empty()) list += ", ";
        list += field.value;
    }
    return list;
}

} // namespace streamld::api
