// GET /streams/{s}/activity: how many events fell into each step of a span of time. Counted by
// their numbers in the store, so every gateway gives the same answer, also after a restart.

#include "api/exchange/answers.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "base/json_string.hpp"
#include "base/moment.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace streamld::api {

namespace {

constexpr std::int64_t activity_steps_default = 60;
constexpr std::int64_t activity_steps_max = 200; // Each costs the store a search.
constexpr std::int64_t span_default = 3'600'000;

struct activity_span {
    std::int64_t from = 0; // Milliseconds since 1970, as `until`, which is no part of it.
    std::int64_t until = 0;
    std::int64_t steps = activity_steps_default;

    /// Where each step begins, and the end.
    [[nodiscard]] std::vector<std::int64_t> borders() const {
        std::vector<std::int64_t> all;
        for (std::int64_t step = 0; step <= steps; ++step)
            all.push_back(from + (until - from) * step / steps);
        return all;
    }
};

std::int64_t moment_or(const parameters& query, std::string_view name, std::int64_t otherwise) {
    const std::string* const text = query.find(name);
    return text == nullptr ? otherwise : read_moment(name, *text);
}

std::int64_t read_steps(const parameters& query) {
    const std::string* const text = query.find("steps");
    if (text == nullptr) return activity_steps_default;
    const auto steps = parse_offset(*text);
    if (!steps || *steps == 0 || *steps > activity_steps_max)
        throw problem(
            kind::invalid_parameter,
            "`steps` must be a number from 1 to " + std::to_string(activity_steps_max)
        );
    return *steps;
}

activity_span read_span(const parameters& query) {
    activity_span asked;
    asked.steps = read_steps(query);
    asked.until = moment_or(query, "until", present_moment());
    asked.from = moment_or(query, "from", std::max<std::int64_t>(asked.until - span_default, 0));
    if (asked.until - asked.from < asked.steps)
        throw problem(
            kind::invalid_parameter,
            "`from` must be earlier than `until` (default: now) by at least one millisecond per "
            "step"
        );
    return asked;
}

std::string counts_between(const std::vector<store::offset_t>& firsts) {
    std::string counts = "[";
    for (std::size_t step = 1; step < firsts.size(); ++step) {
        if (step > 1) counts += ',';
        append_integer(counts, firsts[step] - firsts[step - 1]);
    }
    return counts + ']';
}

answer_t tell_activity(exchange& request) {
    const activity_span asked = read_span(request.query);
    const std::vector names(1, request.names[0]);
    const auto found =
        (co_await request.read(&store::log_reader::find_moments, names, asked.borders()))[0];
    if (!found.bounds.exists)
        throw problem(
            kind::unknown_stream,
            "the stream does not exist; it was never created, or it was deleted"
        );
    auto answer = json_answer(200);
    json_object body(answer.body);
    body.text("stream", request.names[0]).text("epoch", found.bounds.epoch);
    body.number("from", asked.from).number("until", asked.until);
    body.number("after", found.offsets.front() - 1);
    body.raw("counts", counts_between(found.offsets)).number("head", found.bounds.head);
    if (const auto oldest = found.bounds.oldest_available())
        body.number("oldestAvailable", *oldest);
    body.close();
    co_return answer;
}

} // namespace

route_list activity_routes() {
    return {
        route("GET", "/streams/{s}/activity", right::subscribe, tell_activity)
            .with_query({"from", "until", "steps"}),
    };
}

} // namespace streamld::api
