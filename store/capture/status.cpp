#include "store/capture/status.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>

namespace streamld::store {

namespace {

/// With `reload`, the stream stays live while a gateway compares it with the table.
enum class capture_effect { none, reload, stale };

struct capture_problem_kind {
    std::string_view code;
    capture_effect effect = capture_effect::stale;
    std::string_view cause;
    std::string_view remedy = "run `streamld capture` again";
};

constexpr std::string_view row_remedy = "correct the rows, and run `streamld capture` again";

constexpr capture_problem_kind capture_problem_kinds[] = {
    {"row-too-large", capture_effect::none, "a row is larger than 16 MiB as JSON", row_remedy},
    {"invalid-value",
     capture_effect::none,
     "a row has a value that cannot be encoded as JSON",
     row_remedy},
    {"invalid-key",
     capture_effect::none,
     "a primary key is not 1 to 512 bytes of UTF-8 without control characters",
     row_remedy},
    {"invalid-stream",
     capture_effect::none,
     "a row's stream name is longer than 512 bytes, is not UTF-8, or has a control character",
     row_remedy},
    {"table-altered",
     capture_effect::none,
     "the table's definition has changed, or a dump was restored"},
    {"type-widened",
     capture_effect::reload,
     "a column has a wider type, and its values were converted"},
    {"direct-publish",
     capture_effect::reload,
     "an event with a key was published directly, and may pass for a row of the table",
     "write to the table instead of the stream, and run `streamld capture` again"},
    {"table-replaced",
     capture_effect::stale,
     "the table was renamed, and another one has taken its name",
     "run `streamld capture` for the table that the stream should follow"},
    {"loading",
     capture_effect::stale,
     "the table's rows are being loaded",
     "wait until the load ends"},
    {"triggers-missing", capture_effect::stale, "the table's triggers were dropped or disabled"},
    {"changes-missed", capture_effect::stale, "rows may have changed without firing the triggers"},
    {"columns-changed",
     capture_effect::stale,
     "a column that the capture uses was renamed, dropped or replaced",
     "run `streamld capture` again, with --columns or --where if it asks for them"},
    {"rows-trimmed",
     capture_effect::stale,
     "a trim without keepLatest has removed rows from the stream"},
    {"queue-inaccessible", capture_effect::stale, "the table's triggers lost access to the queue"},
    {"stream-closed",
     capture_effect::stale,
     "the stream is closed",
     "delete the stream, and run `streamld capture` again"},
    {"stream-deleted", capture_effect::stale, "the stream was deleted after the table was loaded"},
};

capture_problem_kind capture_problem_kind_of(std::string_view code) noexcept {
    const auto* found = std::ranges::find(capture_problem_kinds, code, &capture_problem_kind::code);
    return found == std::end(capture_problem_kinds)
               ? capture_problem_kind{code, capture_effect::stale, code}
               : *found;
}

} // namespace

stream_range stream_range::of(const std::string& stream, bool is_template) {
    return {is_template ? stream.substr(0, stream.find('{')) : stream, is_template};
}

// A prefix ends in ASCII punctuation, and no name has a control character.
std::string stream_range::high() const {
    return is_prefix ? low.substr(0, low.size() - 1) + static_cast<char>(low.back() + 1)
                     : low + '\1';
}

bool stream_range::contains(std::string_view stream) const noexcept {
    return is_prefix ? stream.starts_with(low) : stream == low;
}

bool capture_problem::makes_stale() const noexcept {
    return !is_closed_tenant && capture_problem_kind_of(code).effect == capture_effect::stale;
}

bool capture_problem::needs_load() const noexcept {
    return !is_closed_tenant && capture_problem_kind_of(code).effect != capture_effect::none;
}

std::string capture_problem::description() const {
    std::string cause(
        is_closed_tenant ? "a tenant's stream is closed" : capture_problem_kind_of(code).cause
    );
    if (changes == 0) return cause;
    return std::to_string(changes) + (changes == 1 ? " change was" : " changes were") +
           " not published because " + cause + " (last key: '" + last_key + "')";
}

std::string_view capture_problem::remedy() const noexcept {
    return capture_problem_kind_of(code).remedy;
}

bool capture_status::is_stale() const noexcept {
    return std::ranges::any_of(problems, &capture_problem::makes_stale);
}

bool capture_status::needs_load() const noexcept {
    return std::ranges::any_of(problems, &capture_problem::needs_load);
}

bool capture_status::has_problem(std::string_view code) const noexcept {
    return std::ranges::count(problems, code, &capture_problem::code) > 0;
}

// Only a wildcard matches the `*`, because it is encoded in the names of tenants.
std::string capture_status::guarded_name() const {
    return streams.is_prefix ? streams.low + '*' : stream;
}

const capture_status* capture_list::find(std::string_view stream) const noexcept {
    // Captures do not overlap, so only the last one that begins at or before the name can own it.
    const auto next = std::partition_point(begin(), end(), [stream](const capture_status& each) {
        return each.streams.low <= stream;
    });
    return next != begin() && next[-1].streams.contains(stream) ? &next[-1] : nullptr;
}

void capture_list::add_row(const capture_status_row& row, capture_generation generation) {
    if (empty() || back().stream != row.stream)
        push_back({
            .stream = row.stream,
            .streams = stream_range::of(row.stream, row.is_template == "1"),
            .table = row.table,
            .columns = parse_column_names(row.columns),
            .is_outdated = row.is_outdated == "1" || generation != capture_generation::current,
            .version = row.version,
        });
    if (row.problem.empty()) return;
    const bool is_closed_tenant = back().streams.is_prefix && row.problem == "stream-closed";
    back().problems.push_back({row.problem, std::stoll(row.changes), row.last_key, is_closed_tenant}
    );
}

std::vector<std::string> parse_column_names(std::string_view json) {
    boost::system::error_code ignored;
    const boost::json::value list = boost::json::parse(json, ignored);
    std::vector<std::string> names;
    if (!list.is_array()) return names;
    for (const boost::json::value& name : list.get_array())
        if (name.is_string()) names.emplace_back(name.get_string());
    return names;
}

std::string column_names_json(const std::vector<std::string>& names) {
    return boost::json::serialize(boost::json::array(names.begin(), names.end()));
}

} // namespace streamld::store
