#pragma once
// Gives the stream of --revocations a default retention rule, and reports a rule that cannot have
// its intended effect (docs/reference/revocation.md). The entries are safe under any rule, because
// retention::keeper protects their stream. Main thread.

#include "auth/revocation_list.hpp"
#include "retention/rule_registry.hpp"
#include "store/backend/rule_store.hpp"

namespace streamld::app {

class revocation_rule {
public:
    revocation_rule(
        store::rule_store& engine, const retention::rule_registry& rules, std::string stream
    );

    /// Stores the default rule unless the stream has a rule of its own. Throws store::error.
    boost::asio::awaitable<void> ensure(store::deadline_t deadline);

    [[nodiscard]] bool is_checked() const noexcept { return checked_settings_ != nullptr; }

    [[nodiscard]] const std::optional<auth::revocation_problem>& problem() const noexcept {
        return problem_;
    }

private:
    store::rule_store& engine_;
    const retention::rule_registry& rules_;
    const store::retention_rule default_;
    std::shared_ptr<const retention::settings> checked_settings_;
    std::optional<auth::revocation_problem> problem_;
};

} // namespace streamld::app
