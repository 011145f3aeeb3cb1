#include "store/capture/conditions.hpp"

#include "store/capture/plan.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <strings.h>

namespace streamld::store {

capture_condition parse_condition(const std::string& text) {
    const auto refuse = [&text](const std::string& remedy) {
        refuse_capture("--where " + shell_argument(text) + " is not valid; " + remedy);
    };
    const auto sign = text.find('=');
    const std::string column = without_spaces(text.substr(0, sign));
    const std::string value =
        sign == std::string::npos ? "" : without_spaces(text.substr(sign + 1));
    if (sign == std::string::npos || column.empty() ||
        column.find_last_of("<>!~") == column.size() - 1 || value.find_first_of("<>=~") == 0)
        refuse("a condition can only test equality, as in --where status=open or --where "
               "deleted_at=null");
    if (value.size() > 1 && value.find_first_of("'\"") == 0 && value.back() == value.front())
        refuse("write the value without quotes");
    if (::strcasecmp(value.c_str(), "null") == 0) return {column, std::nullopt};
    for (const char* const keyword : {"true", "false"})
        if (::strcasecmp(value.c_str(), keyword) == 0) return {column, keyword};
    return {column, value};
}

std::string condition_text(const capture_conditions::value_type& condition) {
    return condition.first + '=' + condition.second.value_or("null");
}

std::string conditions_json(const capture_conditions& conditions) {
    boost::json::object members;
    for (const auto& [column, value] : conditions)
        members[column] = value ? boost::json::value(*value) : nullptr;
    return boost::json::serialize(members);
}

// Invalid JSON throws, because a capture without its conditions would publish all rows.
capture_conditions conditions_from_json(std::string_view json) {
    capture_conditions conditions;
    if (json.empty()) return conditions;
    const boost::json::value members = boost::json::parse(json);
    for (const auto& member : members.as_object()) {
        auto& value = conditions[member.key()];
        if (!member.value().is_null()) value = member.value().as_string();
    }
    return conditions;
}

} // namespace streamld::store
