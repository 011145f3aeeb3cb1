#include "server/reload.hpp"

#include "base/log.hpp"

#include <chrono>
#include <stdexcept>
#include <utility>

namespace streamld::app {

namespace {

std::int64_t seconds_since_1970() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::seconds>(now).count();
}

std::string joined_names(const std::vector<std::string>& names) {
    std::string all;
    for (const std::string& name : names)
        all += (all.empty() ? "" : ",") + name;
    return all;
}

} // namespace

reloader::reloader(config in_force, reader read, auth::authenticator& who, user hand_out)
    : in_force_(std::move(in_force)), read_(std::move(read)), who_(who),
      hand_out_(std::move(hand_out)), last_good_at_(seconds_since_1970()) {}

void reloader::reload() {
    const bool are_settings_good = take_settings();
    // Each for itself: a token that is gone from its file must not go on by a typo elsewhere.
    const bool are_credentials_good = take_credentials();
    const bool is_good = are_settings_good && are_credentials_good;
    if (is_good) last_good_at_ = seconds_since_1970();
    is_last_good_ = is_good;
}

bool reloader::take_settings() {
    const config_result read = read_();
    for (const std::string& fault : read.faults)
        log::write(
            log::level::error,
            "app",
            "cannot reload the settings; keeping the previous ones",
            {{"reason", fault}}
        );
    config_change change;
    if (read.faults.empty()) change = take_changes(read.value, in_force_);
    const bool are_secrets_good = take_webhooks();
    const bool are_taken = hand_out_(in_force_) && are_secrets_good;
    if (!read.faults.empty()) return false;
    log::write(
        log::level::info, "app", "settings reloaded", {{"changed", joined_names(change.taken)}}
    );
    if (!change.need_restart.empty())
        log::write(
            log::level::warning,
            "app",
            "some changed settings need a restart",
            {{"settings", joined_names(change.need_restart)}}
        );
    if (who_.is_open() && read.value.credentials.are_given())
        log::write(
            log::level::error, "auth", "the gateway requires no token until it is restarted"
        );
    return are_taken;
}

/// For itself, too: a secret that is gone from its file must not go on by a typo elsewhere.
bool reloader::take_webhooks() {
    try {
        in_force_.api.webhooks = auth::read_webhook_file(in_force_.api.webhooks_file);
        return true;
    } catch (const std::invalid_argument& fault) {
        log::write(
            log::level::error,
            "auth",
            "cannot reload the webhook secrets; keeping the previous ones",
            {{"reason", fault.what()}}
        );
        return false;
    }
}

bool reloader::take_credentials() {
    const std::vector<std::string> faults = who_.reload(in_force_.credentials);
    for (const std::string& fault : faults)
        log::write(
            log::level::error,
            "auth",
            "cannot reload the credentials; keeping the previous ones",
            {{"reason", fault}}
        );
    const auto credentials = who_.current();
    for (const std::string& key : credentials->unusable_keys())
        log::write(log::level::warning, "auth", "--jwt-keys: " + key);
    const auth::settings& given = in_force_.credentials;
    const std::size_t files = (given.tokens.empty() ? 0U : 1U) + (given.jwt_keys.empty() ? 0U : 1U);
    if (given.are_given() && (faults.empty() || faults.size() < files))
        log::write(log::level::info, "auth", "credentials reloaded");
    return faults.empty();
}

reload_figures reloader::figures() const noexcept {
    return {.is_last_good = is_last_good_, .last_good_at = last_good_at_};
}

} // namespace streamld::app
