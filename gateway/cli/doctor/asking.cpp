#include "cli/doctor/asking.hpp"

#include "http_client/json_body.hpp"

#include <cmath>
#include <utility>

namespace streamld::app::doctor {

http_client::request quick_question(std::string path) {
    constexpr std::chrono::seconds patience{4};
    http_client::request what;
    what.path = std::move(path);
    what.connect_timeout = patience;
    what.silence_max = patience;
    return what;
}

std::string refusal_text(const http_client::response& answer) {
    const std::string detail = http_client::detail_in(answer);
    return std::to_string(answer.status) + (detail.empty() ? "" : ", ") + detail;
}

std::string seconds_text(std::chrono::milliseconds time) {
    const long tenths = std::lround(std::chrono::duration<double>(time).count() * 10);
    const std::string fraction = tenths % 10 == 0 ? "" : "." + std::to_string(tenths % 10);
    return std::to_string(tenths / 10) + fraction + " s";
}

} // namespace streamld::app::doctor
