#pragma once
// All settings, in the order in which --help and `streamld check` print them. To add one, add a row
// to the file of its subject beside this one. Built once; any thread.

#include "config/setting.hpp"

#include <string_view>
#include <vector>

namespace streamld::app {

[[nodiscard]] const std::vector<setting_group>& all_settings();

/// Null: there is none of that name. Letters of either case and `_` for `-` are the same name.
[[nodiscard]] const setting* find_setting(std::string_view name);

/// The name that was probably meant; empty: none is near.
[[nodiscard]] std::string nearest_setting(std::string_view name);

// The groups, each in a file of its own.

[[nodiscard]] setting_group listening_settings();
[[nodiscard]] setting_group access_settings();
[[nodiscard]] setting_group login_settings();
[[nodiscard]] setting_group store_settings();
[[nodiscard]] setting_group mirror_settings();
[[nodiscard]] setting_group replica_settings();
[[nodiscard]] setting_group limit_settings();
[[nodiscard]] setting_group running_settings();
[[nodiscard]] setting_group log_settings();

} // namespace streamld::app
