#include "cli/common/target_options.hpp"

#include "config/config.hpp"
#include "server/greeting.hpp"

#include <cstdlib>
#include <filesystem>

namespace streamld::app {

namespace {

std::string variable_or_empty(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? "" : value;
}

http_client::target local_target() {
    const config_result settings = read_settings({});
    if (!settings.faults.empty()) throw usage_error(settings.faults.front());
    const bool is_secure = !settings.value.tls.certificate.empty();
    auto target = http_client::target_at(url_of(settings.value.listen.front(), is_secure));
    target.is_anyone_trusted = is_secure; // The certificate is for the gateway's public name.
    return target;
}

} // namespace

http_client::target read_target(const invocation& call) {
    std::string url = call.text("url");
    if (url.empty()) url = variable_or_empty("STREAMLD_URL");
    const std::string file = call.text("token-file");
    try {
        auto target = url.empty() ? local_target() : http_client::target_at(url);
        target.ca_file = call.text("ca");
        if (!target.ca_file.empty()) target.is_anyone_trusted = false;
        target.token = file.empty() ? variable_or_empty("STREAMLD_TOKEN")
                                    : http_client::token_in(file, "--token-file");
        // A pipe, such as <(command), can be read only once.
        std::error_code ignored;
        if (std::filesystem::is_regular_file(file, ignored)) target.token_file = file;
        http_client::check_token(target.token);
        return target;
    } catch (const std::invalid_argument& error) {
        throw usage_error(error.what());
    }
}

std::string token_advice() {
    const std::string packaged = "/etc/streamld/admin.token";
    std::string advice = "pass one with --token-file FILE or STREAMLD_TOKEN";
    if (std::error_code ignored; std::filesystem::exists(packaged, ignored))
        advice += "; for this machine's service, run as root with --token-file " + packaged;
    return advice;
}

} // namespace streamld::app
