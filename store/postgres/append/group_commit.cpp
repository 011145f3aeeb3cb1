#include "store/postgres/append/group_commit.hpp"

#include "store/common/refusals.hpp"
#include "store/postgres/write_transaction.hpp"

#include <algorithm>
#include <array>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;

// How long a group may take on the server, whatever its members' patience.
constexpr std::chrono::seconds group_least{1};
constexpr std::chrono::seconds group_most{10};

deadline_t limit_of(const append_list& members, std::chrono::milliseconds wait) {
    const auto now = clock::now();
    deadline_t latest = now + wait + group_least;
    for (const auto& member : members)
        latest = std::max(latest, member->deadline);
    return std::min(latest, deadline_t(now + group_most));
}

/// A fault that one member may have brought in by itself (data, constraint or size).
bool may_be_of_one(const postgres_fault& fault) {
    constexpr std::array classes{"22", "23", "54"};
    return std::any_of(classes.begin(), classes.end(), [&](const char* prefix) {
        return fault.sqlstate().starts_with(prefix);
    });
}

void refuse_followers_of_failures(append_list& members) {
    append_list followers;
    for (auto& member : members)
        if (member->publish.request.pipeline.follows_failure())
            followers.push_back(std::move(member));
    if (followers.empty()) return;
    std::erase(members, nullptr);
    refuse(followers, classify(earlier_publish_failed()));
}

} // namespace

void refuse_late(append_list& members, deadline_t now, bool is_locked) {
    append_list late;
    for (auto& member : members)
        if (member->deadline <= now) late.push_back(std::move(member));
    if (late.empty()) return;
    std::erase(members, nullptr);
    const classified_error locked(failure_cause::stream_locked);
    refuse(late, is_locked ? locked : classify(too_late()));
}

// ---------------------------------------------------------------- a group

boost::asio::awaitable<append_list>
group_commit::run(connection& db, append_list members, std::chrono::milliseconds wait) {
    refuse_followers_of_failures(members);
    if (members.empty()) co_return members;
    std::vector<const checked_append*> group;
    for (const auto& member : members)
        group.push_back(&member->publish);
    std::vector<query> pipeline = pipeline_of(begin_sql);
    if (wait.count() > 0) {
        std::ranges::move(awaited_append_queries(group, wait), std::back_inserter(pipeline));
    } else if (auto single = append_one_query(group)) {
        pipeline.push_back(std::move(*single));
    } else {
        query& append = pipeline.emplace_back(append_query(group, wait));
        // The variant for expiring keys has joins, which need a plan for the size of each group.
        if (!has_expiring_keys(group)) append.allow_prepare();
    }
    pipeline.emplace_back("COMMIT");
    std::optional<postgres_fault> fault;
    std::vector<append_answer> answers;
    try {
        const auto results = co_await db.exchange(std::move(pipeline), limit_of(members, wait));
        answers = answers_for(group, results.at(results.size() - 2));
    } catch (const postgres_fault& caught) {
        fault = caught;
    }
    if (!fault) co_return settle(std::move(members), answers);
    // The publishes are tried again, unless a table lock has used up the whole time of the group.
    const bool has_run_out = wait.count() == 0 && fault->is_lock_timeout();
    if (fault->which() == errc::busy && !has_run_out) co_return members;
    if (members.size() > 1 && may_be_of_one(*fault)) {
        append_list held = co_await run_singly(db, std::move(members), wait);
        co_return held;
    }
    hooks_.failed(*fault);
    refuse_all(std::move(members), *fault);
    co_return append_list();
}

// So that whoever brought the fault in fails alone.
boost::asio::awaitable<append_list>
group_commit::run_singly(connection& db, append_list members, std::chrono::milliseconds wait) {
    append_list held;
    for (auto& member : members) {
        append_list alone;
        alone.push_back(std::move(member));
        append_list left = co_await run(db, std::move(alone), wait);
        std::move(left.begin(), left.end(), std::back_inserter(held));
    }
    co_return held;
}

append_list group_commit::settle(append_list members, const std::vector<append_answer>& answers) {
    append_list held;
    stored_publishes stored;
    for (std::size_t i = 0; i < members.size(); ++i)
        if (answers.at(i).verdict == append_verdict::stored)
            stored.add(members[i]->publish, answers[i]);
    // Where nothing was written, nothing is known of writing.
    if (!stored.empty()) {
        incidents_.job_succeeded({work_kind::commit}, "publishes succeed again");
        hooks_.committed(stored.appends, std::move(stored.ended));
    }
    const answers_together batch;
    for (std::size_t i = 0; i < members.size(); ++i) {
        if (answers[i].verdict == append_verdict::held) {
            held.push_back(std::move(members[i]));
        } else if (const auto refusal = refusal_of(answers[i])) {
            members[i]->done.fail(refusal);
        } else {
            members[i]->done.succeed(answers[i].outcome);
        }
    }
    return held;
}

void group_commit::refuse_all(append_list members, const postgres_fault& fault) {
    incidents_.job_failed({work_kind::commit}, fault, fault.for_log());
    refuse(members, fault);
}

} // namespace streamld::store::postgres
