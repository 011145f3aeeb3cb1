#include "api/streams/rule_requests.hpp"

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "auth/policy.hpp"

namespace streamld::api {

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
    if (!request.rights.may(auth::right::admin, auth::any_name_with(*prefix))) {
        problem refusal(
            kind::forbidden,
            "the token's permissions do not cover every stream that begins with " +
                api::quote_input(*prefix)
        );
        refusal.with_bearer_error("insufficient_scope");
        throw refusal;
    }
    return {*prefix, true};
}

store::retention_scope settable_scope(const exchange& request) {
    auto scope = granted_scope(request);
    // Such a rule would be for no stream, and nobody would notice before the harm is done.
    if (scope.is_prefix && scope.name.ends_with('*'))
        throw problem(kind::invalid_parameter, "`prefix` is not a pattern; remove the `*`");
    return scope;
}

bool may_change(const access& rights, const store::retention_scope& scope) {
    return rights.may(
        auth::right::admin, scope.is_prefix ? auth::any_name_with(scope.name) : scope.name
    );
}

std::string_view scope_member(const store::retention_scope& scope) noexcept {
    return scope.is_prefix ? "prefix" : "stream";
}

std::string place_in_list(const store::retention_scope& scope) {
    return (scope.is_prefix ? "prefix:" : "stream:") + scope.name;
}

scope_listing read_listing(const parameters& query) {
    scope_listing list;
    list.limit = list_limit(query, "rules");
    if (const auto* const after = query.find("after")) list.after = *after;
    if (list.after.empty()) return list;
    list.from = {list.after.substr(list.after.find(':') + 1), list.after.starts_with("prefix:")};
    const bool is_name = list.from.name.empty() || store::is_valid_key(list.from.name);
    if (!is_name || place_in_list(list.from) != list.after)
        throw problem(
            kind::invalid_parameter, "`after` must be the `next` value of the previous page"
        );
    return list;
}

} // namespace streamld::api
