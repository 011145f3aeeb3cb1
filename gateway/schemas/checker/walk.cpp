#include "schemas/checker/walk.hpp"

#include "schemas/checker/values.hpp"

#include <utility>

namespace streamld::schemas {

namespace {

constexpr std::size_t walk_depth_max = 256;     // Four subschemas for each level of a payload.
constexpr std::size_t pointer_bytes_max = 1024; // Behind that, a pointer names a parent.

struct walk_too_long {};

} // namespace

std::vector<fault> walk::faults_of(const boost::json::value& payload) {
    try {
        require(0, payload);
        return std::move(found_.faults);
    } catch (const walk_too_long&) {
        return {{"", "takes too much work to check; send less at once, or simplify the schema"}};
    }
}

void walk::require(node_id node, const boost::json::value& value) {
    if (++depth_ > walk_depth_max) throw walk_too_long();
    spend(1);
    for (const keyword& each : graph_.nodes[node]) {
        if (has_enough()) break;
        spend(1);
        each(*this, value);
    }
    --depth_;
}

void walk::require_at(std::string_view name, node_id node, const boost::json::value& part) {
    path_.push_back(name);
    require(node, part);
    path_.pop_back();
}

bool walk::fits(node_id node, const boost::json::value& value) {
    return try_apart(node, value, true).count == 0;
}

walk::findings walk::try_apart(node_id node, const boost::json::value& value, bool is_question) {
    findings outer = std::exchange(found_, {is_question, path_.size()});
    require(node, value);
    return std::exchange(found_, std::move(outer));
}

void walk::fail(std::string_view detail, mismatch what) {
    if (has_enough()) return;
    ++found_.count;
    if (found_.is_question) return;
    // The constant of a member tells kinds apart, too: {"kind":"refund",...}
    const std::size_t reach = what == mismatch::constant ? 1 : 0;
    if (what != mismatch::other && path_.size() <= found_.level + reach)
        found_.is_other_kind = true;
    std::string pointer;
    for (const auto name : path_) {
        if (pointer.size() + name.size() > pointer_bytes_max) break;
        pointer += pointer_step(name);
    }
    spend(pointer.size() / 8);
    found_.faults.push_back({std::move(pointer), std::string(detail)});
}

void walk::fail_at(std::string_view name, std::string_view detail) {
    path_.push_back(name);
    fail(detail);
    path_.pop_back();
}

void walk::fail_among(
    std::span<const node_id> choices, const boost::json::value& value, std::string_view detail
) {
    if (found_.is_question) return fail(detail);
    std::vector<fault> meant;
    for (const node_id choice : choices) {
        findings tried = try_apart(choice, value, false);
        if (tried.is_other_kind) continue;
        if (tried.count == 0 || !meant.empty()) return fail(detail);
        meant = std::move(tried.faults);
    }
    if (meant.empty()) return fail(detail);
    for (fault& each : meant) {
        if (has_enough()) break;
        ++found_.count;
        found_.faults.push_back(std::move(each));
    }
}

void walk::spend(std::size_t steps) {
    steps_left_ -= static_cast<std::int64_t>(steps);
    if (steps_left_ < 0) throw walk_too_long();
}

} // namespace streamld::schemas
