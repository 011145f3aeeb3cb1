#include "mirror/survey.hpp"

#include "base/name_pattern.hpp"
#include "mirror/digest.hpp"

#include <algorithm>
#include <limits>

namespace streamld::mirror {

namespace {

constexpr std::size_t widest_comparison = 4096;
constexpr std::size_t parts_per_split = 8;
constexpr std::size_t listed_streams_max = 64; // A range with more local streams is split.

} // namespace

survey::survey(
    local_store& here, std::vector<std::string> patterns, std::chrono::milliseconds period
)
    : here_(here), patterns_(std::move(patterns)), period_(period) {}

void survey::restart() {
    steps_.clear();
    examined_.clear();
    is_complete_ = false;
    request();
}

bool survey::start_if_due() {
    if (!steps_.empty() || (!is_requested_ && clock::now() < next_pass_)) return false;
    ++started_pass_;
    is_requested_pass_ = std::exchange(is_requested_, false);
    const std::size_t compared_max = is_first_pass_ ? 0 : widest_comparison;
    for (const std::string& pattern : patterns_)
        steps_.push_back({{name_pattern::of(pattern).prefix, {}, {}}, compared_max});
    return true;
}

void survey::prepare(question& asked) {
    asked.list.reset();
    asked.compare.reset();
    asked.wait = {};
    if (steps_.empty()) {
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(next_pass_ - clock::now());
        asked.wait = std::clamp(left, {}, wait_max);
    } else if (steps_.front().compared_max == 0) {
        asked.list = steps_.front().range;
    } else {
        prepare_comparison();
        asked.compare = steps_.front().range;
    }
}

bool survey::is_copied(const std::string& stream) const {
    return any_covers(patterns_, stream) && store::is_valid_name(stream);
}

/// If the first step has too many local streams, the rest of them become the second step.
void survey::prepare_comparison() {
    step first = steps_.front();
    auto streams = here_.streams(first.range, first.compared_max + 1);
    if (streams.size() > first.compared_max) {
        streams.pop_back();
        // Upstream refuses a question with an invalid name, which plain SQL may have stored.
        if (store::is_valid_name(streams.back().stream)) {
            first.range.through = steps_.front().range.after = streams.back().stream;
            steps_.push_front(first);
        }
    }
    range_digest digest(first.range);
    for (const store::stream_info& info : streams)
        if (is_copied(info.stream)) digest.add(info);
    local_digest_ = digest.finish();
    local_streams_ = streams.size();
}

std::vector<std::string> survey::take(const question& asked, const answer& given) {
    if (asked.list) return take_list(given);
    if (asked.compare) take_digest(given.digest);
    return {};
}

void survey::take_digest(const std::string& digest) {
    if (digest == local_digest_) return finish_step();
    if (!digest.empty()) {
        examined_[local_digest_] = digest;
        const auto before = examined_in_last_pass_.find(local_digest_);
        if (before != examined_in_last_pass_.end() && before->second == digest)
            return finish_step();
    }
    const bool is_split = local_streams_ > listed_streams_max;
    steps_.front().compared_max =
        is_split ? std::max(listed_streams_max, local_streams_ / parts_per_split) : 0;
}

std::vector<std::string> survey::take_list(const answer& given) {
    name_range listed = steps_.front().range;
    const bool has_more = !given.listed_through.empty() && given.listed_through != listed.through;
    if (has_more) listed.through = given.listed_through;
    std::vector<std::string> unlisted;
    for (store::stream_info& info : here_.streams(listed, std::numeric_limits<std::size_t>::max()))
        if (is_copied(info.stream) && !given.streams.contains(info.stream))
            unlisted.push_back(std::move(info.stream));
    if (has_more)
        steps_.front().range.after = given.listed_through;
    else
        finish_step();
    return unlisted;
}

void survey::finish_step() {
    steps_.pop_front();
    if (!steps_.empty()) return;
    examined_in_last_pass_ = std::exchange(examined_, {});
    next_pass_ = clock::now() + period_;
    finished_pass_ = started_pass_;
    is_requested_pass_ = false;
    is_first_pass_ = false;
    is_complete_ = true;
}

} // namespace streamld::mirror
