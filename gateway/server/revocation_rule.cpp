#include "server/revocation_rule.hpp"

#include <algorithm>
#include <utility>

namespace streamld::app {

namespace {

constexpr std::chrono::seconds revocation_history = std::chrono::days(1);

std::optional<store::retention_rule> rule_with_scope(
    const std::vector<store::retention_rule>& rules, const store::retention_scope& scope
) {
    const auto found = std::ranges::find(rules, scope, &store::retention_rule::scope);
    return found == rules.end() ? std::nullopt : std::optional(*found);
}

std::optional<auth::revocation_problem> find_rule_problem(
    const store::retention_rule& effective, const std::optional<store::retention_rule>& configured
) {
    if (effective.expire_after || effective.expire_at || effective.close_after)
        return auth::revocation_problem{
            "revocations-misconfigured",
            "the retention rule of the revocations cannot delete or close their stream",
            "remove expire-after, expire-at and close-after from the rule"};
    if (configured && effective != *configured)
        return auth::revocation_problem{
            "revocations-misconfigured",
            "a rule in the store overrides the --retention of the revocations",
            "give all gateways the setting, and run `streamld retention STREAM --remove`"};
    return std::nullopt;
}

} // namespace

revocation_rule::revocation_rule(
    store::rule_store& engine, const retention::rule_registry& rules, std::string stream
)
    : engine_(engine), rules_(rules), default_{
                                          .scope = {std::move(stream)},
                                          .age = revocation_history.count(),
                                          .keep_latest = true} {}

boost::asio::awaitable<void> revocation_rule::ensure(store::deadline_t deadline) {
    const auto settings = rules_.configured();
    const auto configured = rule_with_scope(settings->rules, default_.scope);
    const auto page = co_await engine_.rules(false, default_.scope.name, 1, deadline);
    auto stored = rule_with_scope(page, default_.scope);
    // This happens only once, because a gateway without the setting stores the default again.
    auto guarded = stored; // Earlier releases stored the default without the guard.
    if (guarded) guarded->guard_consumers = true;
    if (configured && guarded == default_ && settings != checked_settings_) {
        co_await engine_.remove_rule(default_.scope, deadline);
        stored.reset();
    }
    if (!stored && !configured) co_await engine_.set_rule(default_, deadline);
    problem_ = find_rule_problem(stored.value_or(configured.value_or(default_)), configured);
    checked_settings_ = settings;
}

} // namespace streamld::app
