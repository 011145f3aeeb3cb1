#pragma once
// Keeps retention from lifting revocations: the stream of --revocations needs a rule of its own
// that keeps the newest event of each key (docs/reference/revocation.md). Main thread.

#include "auth/revocation_list.hpp"
#include "retention/rule_registry.hpp"
#include "store/engine.hpp"

namespace streamld::app {

class revocation_rule {
public:
    revocation_rule(
        store::engine& engine, const retention::rule_registry& rules, std::string stream
    );

    /// Stores or corrects the rule if necessary, and keeps the limits that an operator has chosen.
    /// Throws store::error.
    boost::asio::awaitable<void> ensure(store::deadline_t deadline);

    [[nodiscard]] bool is_checked() const noexcept { return checked_settings_ != nullptr; }

    [[nodiscard]] const std::optional<auth::revocation_problem>& problem() const noexcept {
        return problem_;
    }

private:
    store::engine& engine_;
    const retention::rule_registry& rules_;
    const store::retention_rule default_;
    std::shared_ptr<const retention::settings> checked_settings_;
    std::optional<auth::revocation_problem> problem_;
};

} // namespace streamld::app
