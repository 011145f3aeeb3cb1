#include "retention/holds.hpp"

#include "store/capture/plan.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include <algorithm>
#include <tuple>

namespace streamld::retention {

namespace {

constexpr std::size_t tracked_holds_max = 100;
constexpr std::size_t reported_holds_max = 20;
constexpr std::int64_t reported_hold_min_ms = 2000;

} // namespace

std::string removal_command(const hold& of) {
    const std::string operands =
        store::shell_argument(of.subject()) + ' ' + store::shell_argument(of.consumer);
    const bool resembles_option = of.subject().starts_with('-') || of.consumer.starts_with('-');
    return std::string("streamld consumers ") + (of.pattern.empty() ? "" : "--match ") +
           (resembles_option ? "--delete -- " + operands : operands + " --delete");
}

std::string holds_text(const std::vector<hold>& holds) {
    boost::json::array rows;
    for (const hold& each : holds)
        rows.emplace_back(boost::json::array{
            each.stream, each.pattern, each.consumer, each.events, each.since});
    return boost::json::serialize(rows);
}

std::vector<hold> parse_holds(std::string_view text) {
    using row = std::tuple<std::string, std::string, std::string, std::int64_t, std::int64_t>;
    boost::system::error_code ignored;
    const auto rows =
        boost::json::try_value_to<std::vector<row>>(boost::json::parse(text, ignored));
    std::vector<hold> holds;
    if (!rows) return holds;
    for (const auto& [stream, pattern, consumer, events, since] : *rows)
        holds.push_back({stream, pattern, consumer, events, since});
    return holds;
}

void hold_list::update(const findings& found, const decision& wanted, std::int64_t now) {
    const std::string& stream = found.info.stream;
    const auto earlier = holds_.extract(stream);
    if (wanted.held_through == 0 || holds_.size() >= tracked_holds_max) return;
    const bool is_of_pattern = found.pattern_handled_through < found.handled_through;
    const store::offset_t processed =
        std::min(found.handled_through, found.pattern_handled_through);
    tracked_hold current{
        {.stream = stream,
         .pattern = is_of_pattern ? found.pattern_consumer.pattern : "",
         .consumer = is_of_pattern ? found.pattern_consumer.consumer : found.slowest_consumer,
         .events = wanted.held_through - std::max(processed, found.info.bounds.horizon),
         .since = now},
        wanted.held_through};
    const auto has_same_consumer = [&current](const hold& other) {
        return other.consumer == current.consumer && other.pattern == current.pattern;
    };
    if (is_of_pattern && std::ranges::any_of(holds_, [&](const auto& other) {
            return has_same_consumer(other.second);
        }))
        return;
    if (earlier && has_same_consumer(earlier.mapped()) &&
        processed < earlier.mapped().due_through) {
        current.since = std::min(earlier.mapped().since, now);
        current.due_through = earlier.mapped().due_through;
    } else if (earlier && holds_.size() + 1 >= tracked_holds_max) {
        return; // Consumers that keep working must not fill the list and hide one that is stuck.
    }
    holds_.emplace(stream, std::move(current));
}

std::vector<std::string> hold_list::streams() const {
    std::vector<std::string> names;
    names.reserve(holds_.size());
    for (const auto& [stream, tracked] : holds_)
        names.push_back(stream);
    return names;
}

std::vector<hold> hold_list::lasting(std::int64_t now) const {
    std::vector<hold> found;
    for (const auto& [stream, tracked] : holds_)
        if (now - tracked.since >= reported_hold_min_ms)
            found.push_back(static_cast<const hold&>(tracked));
    std::ranges::stable_sort(found, {}, &hold::since);
    found.resize(std::min(found.size(), reported_holds_max));
    return found;
}

} // namespace streamld::retention
