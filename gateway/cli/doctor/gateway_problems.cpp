#include "cli/doctor/gateway_problems.hpp"

#include "cli/doctor/asking.hpp"
#include "http_client/json_body.hpp"

namespace streamld::app::doctor {

namespace {

std::string status_member(const boost::json::value& object, std::string_view name) {
    const auto* member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
    return member != nullptr && member->is_string() ? std::string(member->get_string()) : "";
}

std::vector<finding> status_findings(const http_client::response& response) {
    if (response.status == 404)
        return {
            {"status",
             verdict::remark,
             "the gateway's problems were not checked: the gateway is too old, or the proxy blocks "
             "/streamld/status"}};
    auto status = http_client::object_in(response).value_or(boost::json::object());
    if (!status["problems"].is_array())
        return {
            {"status",
             verdict::fault,
             "the gateway's problems cannot be read: status " + refusal_text(response)}};

    std::vector<finding> findings;
    for (const auto& problem : status["problems"].get_array())
        findings.push_back({
            .check = "status",
            .is = status_member(problem, "severity") == "error" ? verdict::fault : verdict::remark,
            .text = status_member(problem, "description") + "; " + status_member(problem, "remedy"),
        });
    if (status["problemsTruncated"] == true)
        findings.push_back({"status", verdict::remark, "further problems are not listed"});
    const std::string scope = status["filtered"] == true ? " that this token may see" : "";
    if (findings.empty())
        findings.push_back({"status", verdict::good, "the gateway reports no problems" + scope});
    return findings;
}

} // namespace

std::vector<finding> find_gateway_problems(const http_client::target& gateway) {
    auto request = quick_question("/streamld/status");
    request.silence_max = std::chrono::seconds(15); // The gateway may have to sample a large store.
    try {
        return status_findings(http_client::connection(gateway).send(request));
    } catch (const http_client::no_answer& failure) {
        return {{"status", verdict::fault, failure.what()}};
    }
}

} // namespace streamld::app::doctor
