#include "api/rules/rule_requests.hpp"

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "auth/policy.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"

#include <utility>

namespace streamld::api {

namespace {

bool may_administer(const access& rights, const store::retention_scope& scope) {
    return rights.may(
        auth::right::admin, scope.is_prefix ? auth::any_name_with(scope.name) : scope.name
    );
}

/// The value of `after` and `next`. Its byte order is the order of a list.
std::string rule_cursor(const store::retention_scope& scope) {
    return std::string(scope_member(scope)) + ':' + scope.name;
}

} // namespace

store::retention_scope granted_scope(const exchange& request) {
    if (!request.names.empty()) return {request.names[0], false};
    const auto* const prefix = request.query.find("prefix");
    if (prefix == nullptr)
        throw problem(
            kind::invalid_parameter,
            "`prefix` is missing; specify the beginning of the stream names, or an empty value for "
            "all streams"
        );
    if (!prefix->empty() && !store::is_valid_key(*prefix))
        throw problem(
            kind::invalid_name,
            "`prefix` must be at most 512 bytes of UTF-8 without control characters"
        );
    if (!may_administer(request.rights, {*prefix, true})) {
        problem rejection(
            kind::forbidden,
            "the token's permissions do not cover every stream that begins with " +
                api::quote_input(*prefix)
        );
        rejection.with_bearer_error("insufficient_scope");
        throw rejection;
    }
    return {*prefix, true};
}

store::retention_scope settable_scope(const exchange& request) {
    auto scope = granted_scope(request);
    // Such a rule would silently miss the streams that it was meant for.
    if (scope.is_prefix && scope.name.find('*') != std::string::npos)
        throw problem(
            kind::invalid_parameter,
            "`prefix` is the literal beginning of stream names, and cannot contain `*`"
        );
    return scope;
}

std::string json_array_of(const std::vector<std::string>& texts) {
    std::string list = "[";
    for (const std::string& text : texts) {
        if (list.size() > 1) list += ',';
        append_json_string(list, text);
    }
    return list + ']';
}

boost::asio::awaitable<std::string> literal_star_warning(
    exchange& request, const store::retention_scope& scope, std::string_view path
) {
    const std::size_t star = scope.name.find('*');
    if (scope.is_prefix || star == std::string::npos) co_return "";
    const auto info = co_await request.read(&store::log_reader::info, scope.name);
    if (info) co_return "";
    co_return "the * is taken literally, and no stream has this name; for all streams with a "
              "prefix, use " +
        std::string(path) + "?prefix=" + percent_encode(scope.name.substr(0, star));
}

std::string_view scope_member(const store::retention_scope& scope) noexcept {
    return scope.is_prefix ? "prefix" : "stream";
}

rule_list::rule_list(const exchange& request, std::size_t bytes_max)
    : rights_(request.rights), rules_left_(list_limit(request.query, "rules")),
      bytes_max_(bytes_max) {
    if (const auto* const after = request.query.find("after")) cursor_ = *after;
    if (cursor_.empty()) return;
    start_ = {cursor_.substr(cursor_.find(':') + 1), cursor_.starts_with("prefix:")};
    const bool is_name = start_.name.empty() || store::is_valid_key(start_.name);
    if (!is_name || rule_cursor(start_) != cursor_)
        throw problem(
            kind::invalid_parameter, "`after` must be the `next` value of the previous page"
        );
}

std::string* rule_list::offer(const store::retention_scope& scope) {
    if (has_more_) return nullptr;
    std::string cursor = rule_cursor(scope);
    if (cursor <= cursor_ || !may_administer(rights_, scope)) return nullptr;
    has_more_ = rules_left_ == 0 || json_.size() >= bytes_max_;
    if (has_more_) return nullptr;
    --rules_left_;
    cursor_ = std::move(cursor);
    if (!json_.empty()) json_ += ',';
    return &json_;
}

net::response rule_list::to_response() const {
    auto response = json_answer(200);
    json_object body(response.body);
    body.raw("rules", '[' + json_ + ']');
    if (has_more_) body.text("next", cursor_);
    body.close();
    return response;
}

} // namespace streamld::api
