#include "config/table.hpp"

#include "base/ascii.hpp"
#include "config/suggestion.hpp"

#include <algorithm>

namespace streamld::app {

namespace {

std::string spelled_as_setting(std::string_view name) {
    std::string spelled = lower_case(name);
    std::ranges::replace(spelled, '_', '-');
    return spelled;
}

} // namespace

const std::vector<setting_group>& all_settings() {
    static const std::vector<setting_group> all{
        listening_settings(),
        access_settings(),
        login_settings(),
        store_settings(),
        mirror_settings(),
        replica_settings(),
        limit_settings(),
        running_settings(),
        log_settings()};
    return all;
}

const setting* find_setting(std::string_view name) {
    const std::string wanted = spelled_as_setting(name);
    for (const setting_group& group : all_settings())
        for (const setting& row : group.settings)
            if (row.name == wanted) return &row;
    return nullptr;
}

std::string nearest_setting(std::string_view name) {
    std::vector<std::string> names{"config"};
    for (const setting_group& group : all_settings())
        for (const setting& row : group.settings)
            names.push_back(row.name);
    return suggest_name(spelled_as_setting(name), names);
}

} // namespace streamld::app
