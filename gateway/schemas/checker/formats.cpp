#include "schemas/checker/formats.hpp"

#include <map>

namespace streamld::schemas {

namespace {

using format_table = std::map<std::string_view, std::shared_ptr<const pattern>>;

format_table compile_formats() {
    const std::string by_four = "(0[48]|[2468][048]|[13579][26])";
    const std::string leap_day = R"((\d\d)" + by_four + "|(00|" + by_four + ")00)-02-29";
    const std::string date =
        R"((\d{4}-((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30))"
        "|(0[13578]|1[02])-31)|" +
        leap_day + ')';
    const std::string minute = R"(([01]\d|2[0-3]):[0-5]\d)";
    // The time zone is optional, because Pydantic uses these formats for naive times too.
    const std::string time = minute + R"(:([0-5]\d|60)(\.\d+)?([Zz]|[+-])" + minute + ")?";
    const std::string octet = R"((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d))";

    pattern_memory memory;
    const auto whole = [&memory](const std::string& source) {
        return std::make_shared<const pattern>('^' + source + '$', memory);
    };
    return {
        {"date", whole(date)},
        {"time", whole(time)},
        {"date-time", whole(date + "[Tt ]" + time)},
        {"uuid", whole(R"([\da-fA-F]{8}(-[\da-fA-F]{4}){3}-[\da-fA-F]{12})")},
        {"ipv4", whole('(' + octet + R"(\.){3})" + octet)},
        {"email", whole(R"((".*"|[^\s@]+)@[^\s@]+)")},
        {"uri", whole(R"([A-Za-z][A-Za-z\d+.-]*:\S*)")},
    };
}

} // namespace

std::shared_ptr<const pattern> format_pattern(std::string_view name) {
    static const format_table formats = compile_formats();
    const auto found = formats.find(name);
    return found == formats.end() ? nullptr : found->second;
}

} // namespace streamld::schemas
