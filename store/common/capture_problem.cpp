#include "store/common/capture_problem.hpp"

#include "store/engine.hpp"

namespace streamld::store {

namespace {

std::string capture_problem_cause(const std::string& code) {
    if (code == "row-too-large") return "a row is larger than 16 MiB as JSON";
    if (code == "invalid-value") return "a row has a value that cannot be encoded as JSON";
    if (code == "invalid-key")
        return "a primary key is not 1 to 512 bytes of UTF-8 without control characters";
    if (code == "stream-closed") return "the stream is closed";
    if (code == "stream-deleted") return "the stream was deleted after the table was loaded";
    if (code == "triggers-missing") return "the table's triggers were dropped or disabled";
    if (code == "queue-inaccessible") return "the table's triggers lost access to the queue";
    if (code == "table-altered") return "the table's definition has changed";
    return code;
}

} // namespace

std::string capture_problem::description() const {
    if (changes == 0) return capture_problem_cause(code);
    return std::to_string(changes) + (changes == 1 ? " change was" : " changes were") +
           " not published because " + capture_problem_cause(code) + " (last key: '" + last_key +
           "')";
}

void capture_log::update(const std::vector<capture_problem>& problems) {
    const auto now = std::chrono::steady_clock::now();
    decltype(logged_) current;
    for (const capture_problem& problem : problems) {
        const std::pair id(problem.stream, problem.code);
        const auto known = logged_.find(id);
        if (known != logged_.end() && (known->second.changes == problem.changes ||
                                       now - known->second.logged_at < std::chrono::minutes(1))) {
            current.insert(*known);
            continue;
        }
        current[id] = {problem.changes, now};
        observer_.warning(
            "the captured stream '" + problem.stream + "' may differ from its table: " +
            problem.description() + (problem.changes == 0 ? "; run `streamld capture` again" : "")
        );
    }
    logged_ = std::move(current);
}

} // namespace streamld::store
