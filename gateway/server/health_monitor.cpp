#include "server/health_monitor.hpp"

#include "base/log.hpp"

#include <algorithm>
#include <utility>

namespace streamld::app {

namespace {

constexpr periodic_task::options health_rounds{
    "health", "cannot check the store", std::chrono::seconds(1)};
constexpr std::chrono::seconds health_check_timeout{3};
constexpr std::chrono::seconds update_interval{30}; // Between log lines for changed problems.

const api::status_problem*
find_problem(const std::vector<api::status_problem>& list, const api::status_problem& wanted) {
    const auto found = std::ranges::find_if(list, [&](const api::status_problem& each) {
        return each.type.name == wanted.type.name && each.stream == wanted.stream;
    });
    return found == list.end() ? nullptr : &*found;
}

} // namespace

health_monitor::health_monitor(boost::asio::io_context& loop, store::store_health& health)
    : periodic_task(loop, health_rounds, [this] { return run_round(); }), health_(health) {}

/// There can be many streams and captures, so they take turns after the work of the whole store.
boost::asio::awaitable<void> health_monitor::run_round() {
    std::vector<store::work_item> subjects;
    const std::vector<store::incident> incidents = health_.incidents().current();
    for (const store::incident& open : incidents) {
        if (store::is_job(open.work.kind)) continue;
        if (open.work.subject.empty())
            co_await check(open.work);
        else
            subjects.push_back(open.work);
    }
    for (std::size_t checked = 0; checked < subjects.size(); ++checked) {
        if (checked > 0 && is_overdue()) break;
        co_await check(subjects[next_subject_++ % subjects.size()]);
    }
}

boost::asio::awaitable<void> health_monitor::check(store::work_item work) {
    if (is_stopped()) co_return;
    try {
        auto result = co_await health_.check(work, clock::now() + health_check_timeout);
        health_.incidents().note_check(work, std::move(result));
    } catch (const store::error&) {
        // The result is unknown, so the incident stays as it is.
    }
    log_changes();
}

void health_monitor::log_changes() {
    auto problems = api::incident_problems(health_.incidents().current(), api::access());
    std::erase_if(problems, [](const api::status_problem& each) { return each.is_from_job; });
    for (api::status_problem& problem : problems) {
        const api::status_problem* const known = find_problem(logged_, problem);
        if (known != nullptr && known->description == problem.description) continue;
        // One cause can alternate between several symptoms. Naming a session is always news.
        if (known != nullptr && !problem.names_blocker && clock::now() < next_update_) {
            problem = *known;
            continue;
        }
        if (known != nullptr) next_update_ = clock::now() + update_interval;
        const bool is_error = problem.type.severity == status_severity::error;
        log::write(
            is_error ? log::level::error : log::level::warning,
            "health",
            problem.description + "; " + problem.remedy,
            {{"problem", std::string(problem.type.name)}}
        );
    }
    for (const api::status_problem& problem : logged_)
        if (find_problem(problems, problem) == nullptr)
            log::write(
                log::level::info,
                "health",
                problems.empty() ? "the store has recovered" : "a problem has ended",
                {{"problem", std::string(problem.type.name)},
                 log::optional_field("stream", problem.stream)}
            );
    logged_ = std::move(problems);
}

} // namespace streamld::app
