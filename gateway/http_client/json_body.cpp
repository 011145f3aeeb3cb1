#include "http_client/json_body.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include <utility>

namespace streamld::http_client {

std::optional<boost::json::object> object_in(const response& answer) {
    boost::system::error_code fault;
    boost::json::parse_options options;
    options.max_depth = 128; // An answer may hold a JSON Schema, which is nested up to 64 deep.
    boost::json::value read = boost::json::parse(answer.body, fault, {}, options);
    if (fault || !read.is_object()) return std::nullopt;
    return std::move(read.get_object());
}

std::string detail_in(const response& answer) {
    const auto problem = object_in(answer);
    const boost::json::value* const detail = problem ? problem->if_contains("detail") : nullptr;
    if (detail == nullptr || !detail->is_string()) return {};
    return std::string{std::string_view{detail->get_string()}};
}

} // namespace streamld::http_client
