#include "api/incident_problems.hpp"

#include "auth/policy.hpp"
#include "store/health.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

using store::work_kind;

constexpr const char* standby_remedy =
    "start the standby, or remove it from `synchronous_standby_names`";

// By the words of a failure's detail, because many causes have the same error code.
constexpr std::pair<const char*, const char*> specific_remedies[] = {
    {store::missing_standby_detail, standby_remedy},
    {"lacks a required permission",
     "grant the gateway's role its privileges again; the gateway's log names the object"},
    {"connection limit", "close other sessions, or raise the limit of the role or the server"},
    {"complete new logins",
     "connect to another database, and cancel any `VACUUM FULL` that waits in `pg_stat_activity`; "
     "otherwise, check the server's load"},
    {"holds the write lock",
     "find the program with `fuser -v FILE`, and make it end its transaction"},
};

std::string cause_text(const store::diagnosis& cause) {
    const store::error& failure = cause.failure.value();
    const std::string text = failure.detail().empty() ? failure.code().message() : failure.detail();
    return cause.blocker.empty() ? text : text + "; the lock is held by " + cause.blocker;
}

std::string remedy_for(const store::diagnosis& cause) {
    const store::error& failure = cause.failure.value();
    if (cause.blocker == store::prepared_transaction_blocker)
        return "find it in `pg_prepared_xacts`, and run `COMMIT PREPARED` or `ROLLBACK PREPARED`";
    if (cause.blocker.ends_with("waiting for a synchronous standby)")) return standby_remedy;
    if (!cause.blocker.empty())
        return "let that transaction finish, or end its session with `pg_terminate_backend`";
    for (const auto& [phrase, remedy] : specific_remedies)
        if (failure.detail().find(phrase) != std::string::npos) return remedy;
    switch (failure.which()) {
    case store::errc::full:
        return "free disk space, and set retention rules";
    case store::errc::corrupt:
    case store::errc::foreign:
        return "read the gateway's log, and run `streamld verify`";
    case store::errc::busy:
        return "check the database's locks and load, and read the gateway's log";
    default:
        return "check that the database is running and writable, and read the gateway's log";
    }
}

/// A template stands for all the streams with its prefix.
std::string guarded_name_of(const store::work_item& work) {
    const auto placeholder = work.subject.find('{');
    const bool is_template = work.kind == work_kind::capture && placeholder != std::string::npos;
    if (!work.subject.empty() && !is_template) return work.subject;
    return auth::any_name_with(work.subject.substr(0, placeholder));
}

status_problem describe_incident(const store::work_item& work, const store::diagnosis& cause) {
    status_problem found = store_problem("", cause);
    found.stream = work.subject;
    if (work.kind == work_kind::stream_lock) {
        found.type = "stream-locked";
        found.description.insert(0, "writes to the stream '" + work.subject + "' are blocked");
    } else if (work.kind == work_kind::capture) {
        found.type = "capture-delayed";
        found.description.insert(
            0, "captured changes for the stream '" + work.subject + "' keep waiting"
        );
        if (cause.failure->detail() == store::capture_backlog_detail) {
            found.severity = status_severity::warning;
            found.remedy = "if the queue does not shrink, check the database's load";
        }
    } else {
        found.type = retention_delayed_problem;
        found.severity = status_severity::warning;
        found.description.insert(0, "retention keeps falling behind");
    }
    return found;
}

} // namespace

status_problem store_problem(const std::string& work, const store::diagnosis& cause) {
    return {
        .type = store_unavailable_problem,
        .description = work + ": " + cause_text(cause),
        .remedy = remedy_for(cause),
    };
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
        if (!may_read_all && !rights.may(auth::right::admin, guarded)) cause.blocker.clear();
        const bool is_read = open.work.kind == work_kind::read;
        if (is_read || open.work.kind == work_kind::write) {
            const bool is_better =
                store_cause.blocker.empty() && (!is_read || !cause.blocker.empty());
            if (failing.empty() || is_better) store_cause = std::move(cause);
            failing = !failing.empty() ? "reads and writes" : is_read ? "reads" : "writes";
        } else if (open.work.subject.empty() || rights.may(auth::right::subscribe, guarded)) {
            found.push_back(describe_incident(open.work, cause));
        }
    }
    if (!failing.empty())
        found.insert(
            found.begin(), store_problem("the store's " + failing + " keep failing", store_cause)
        );
    return found;
}

} // namespace streamld::api
