#include "app/daily/answer.hpp"

#include "app/remote/json_body.hpp"
#include "base/percent_encoding.hpp"
#include "base/printable.hpp"

namespace streamld::app {

namespace {

std::string explain_refusal(const remote::response& answer, const remote::target& from) {
    const std::string detail = printable(remote::detail_in(answer));
    if (answer.status == 401 && from.token.empty())
        return "the gateway at " + from.name() +
               " wants a token; give it one with --token-file FILE or STREAMLD_TOKEN";
    if (answer.status == 401)
        return "the gateway at " + from.name() +
               " does not take this token; streamld token explain says why";
    if (detail.empty())
        return from.name() + " answered " + std::to_string(answer.status) +
               ", and not as a gateway does; is the URL right, and is the gateway behind its proxy "
               "up?";
    if (answer.status == 403)
        return "refused: " + detail + " (streamld token explain says what a token may do)";
    if (answer.status == 404) return detail + " (streamld streams lists those that there are)";
    return detail;
}

bool is_idempotency_conflict(const remote::response& answer) {
    const auto problem = remote::object_in(answer);
    const boost::json::value* const type = problem ? problem->if_contains("type") : nullptr;
    return type != nullptr && type->is_string() &&
           type->get_string().ends_with("/idempotency-conflict");
}

} // namespace

bool is_temporary(int status) noexcept {
    return status == 425 || status == 429 || (status >= 502 && status <= 504);
}

void require_success(const remote::response& answer, const remote::target& from) {
    if (answer.is_success()) return;
    throw refusal(answer.status, explain_refusal(answer, from), is_idempotency_conflict(answer));
}

boost::json::object object_of(const remote::response& answer, const remote::target& from) {
    require_success(answer, from);
    auto read = remote::object_in(answer);
    if (!read) throw refusal(answer.status, from.name() + " is not a gateway of streamld");
    return std::move(*read);
}

boost::json::object ask(remote::connection& gateway, const remote::request& what) {
    return object_of(gateway.send(what), gateway.where());
}

std::string stream_path(std::string_view stream, std::string_view rest) {
    return "/streams/" + percent_encode(stream) + std::string{rest};
}

std::string query_of(const query_parameters& parameters) {
    std::string text;
    for (const auto& [name, value] : parameters)
        if (!value.empty())
            text += (text.empty() ? "?" : "&") + std::string{name} + "=" + percent_encode(value);
    return text;
}

} // namespace streamld::app
