#include "api/status/incident_problems.hpp"

#include "auth/policy.hpp"

namespace streamld::api {

namespace {

using store::failure_cause;
using store::work_kind;

/// `work` says what fails, and the result adds why. The lock's holder is closer to the cause.
status_problem explain(problem_type type, const std::string& work, const store::diagnosis& cause) {
    const store::classified_error& failure = cause.failure.value();
    std::string text = failure.detail().empty() ? failure.code().message() : failure.detail();
    failure_cause root = failure.cause();
    if (cause.blocker && cause.blocker->pid == 0) {
        text += "; the lock is held by a prepared transaction";
        root = failure_cause::prepared_transaction;
    } else if (const auto& holder = cause.blocker) {
        const auto state =
            holder->awaits_standby ? "waiting for a synchronous standby" : holder->state;
        text += "; the lock is held by process " + std::to_string(holder->pid) + " (application '" +
                holder->application + (state.empty() ? "')" : "', " + state + ')');
        root = holder->awaits_standby ? failure_cause::missing_standby
                                      : failure_cause::open_transaction;
    }
    status_problem found{type, work + ": " + text, store::describe(root).remedy};
    found.names_blocker = cause.blocker.has_value();
    return found;
}

/// A template stands for all the streams with its prefix.
std::string guarded_name_of(const store::work_item& work) {
    const auto placeholder = work.subject.find('{');
    const bool is_template = work.kind == work_kind::capture && placeholder != std::string::npos;
    if (!work.subject.empty() && !is_template) return work.subject;
    return auth::any_name_with(work.subject.substr(0, placeholder));
}

status_problem describe_work(const store::work_item& work, const store::diagnosis& cause) {
    if (work.kind == work_kind::retention)
        return explain("retention-delayed", "retention keeps falling behind", cause);
    const std::string stream = " the stream '" + work.subject + "' ";
    status_problem found =
        work.kind == work_kind::capture
            ? explain("capture-delayed", "captured changes for" + stream + "keep waiting", cause)
            : explain("stream-locked", "writes to" + stream + "are blocked", cause);
    found.stream = work.subject;
    if (cause.failure->cause() == failure_cause::capture_backlog)
        found.type.severity = status_severity::warning;
    return found;
}

/// A job's own detail is written for the log, so the problem has only the text of its cause.
status_problem describe_job(work_kind job, failure_cause cause) {
    const store::diagnosis reason{store::classified_error(cause)};
    auto found = explain("poll-failing", "the gateway cannot poll for new events", reason);
    if (job == work_kind::checkpoint || job == work_kind::wal_reset)
        found = explain("wal-not-shrinking", "the write-ahead log cannot shrink", reason);
    if (job == work_kind::listen) {
        found = explain("listener-failing", "other programs' events wait for the poll", reason);
        found.remedy += "; `--postgres-listen-url`, if set, must lead directly to the primary";
    }
    found.is_from_job = true;
    return found;
}

} // namespace

void add_store_problem(
    std::vector<status_problem>& found, const std::string& work, const store::diagnosis& cause
) {
    std::erase_if(found, [](const status_problem& each) { return each.is_from_job; });
    found.insert(found.begin(), explain("store-unavailable", work, cause));
}

std::vector<status_problem>
incident_problems(const std::vector<store::incident>& incidents, const access& rights) {
    std::vector<status_problem> found;
    // Failing reads and writes usually have the same cause, so they make one problem.
    std::string failing;
    store::diagnosis store_cause;
    // A blocker's name describes the application's database, which is not for ordinary users.
    const bool may_read_all = rights.may(auth::right::subscribe, auth::any_name_with(""));
    for (const store::incident& open : incidents) {
        if (!open.is_reported) continue;
        const std::string guarded = guarded_name_of(open.work);
        store::diagnosis cause = open.cause;
        if (!may_read_all && !rights.may(auth::right::admin, guarded)) cause.blocker.reset();
        const bool is_read = open.work.kind == work_kind::read;
        if (is_read || open.work.kind == work_kind::write) {
            const bool is_better = !store_cause.blocker && (!is_read || cause.blocker);
            if (failing.empty() || is_better) store_cause = std::move(cause);
            failing = !failing.empty() ? "reads and writes" : is_read ? "reads" : "writes";
        } else if (store::is_job(open.work.kind)) {
            found.push_back(describe_job(open.work.kind, cause.failure->cause()));
        } else if (open.work.subject.empty() || rights.may(auth::right::subscribe, guarded)) {
            found.push_back(describe_work(open.work, cause));
        }
    }
    if (!failing.empty())
        add_store_problem(found, "the store's " + failing + " keep failing", store_cause);
    return found;
}

} // namespace streamld::api
