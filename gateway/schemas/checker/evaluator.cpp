#include "schemas/checker/evaluator.hpp"

#include <utility>

namespace streamld::schemas {

namespace {

constexpr std::size_t subschema_depth_max = 256; // Four subschemas for each level of a payload.
constexpr std::size_t pointer_bytes_max = 1024;  // A longer pointer is cut to that of an ancestor.

std::string pointer_of(std::span<const evaluator::path_segment> path) {
    std::string pointer;
    for (const auto& segment : path) {
        const auto* const name = std::get_if<std::string_view>(&segment);
        if (pointer.size() + (name != nullptr ? name->size() : 1) > pointer_bytes_max) break;
        pointer += name != nullptr ? pointer_segment(*name)
                                   : '/' + std::to_string(std::get<std::size_t>(segment));
    }
    return pointer;
}

} // namespace

std::vector<fault> evaluator::validate(const json& payload) {
    try {
        apply(0, payload);
        return std::move(result_.faults);
    } catch (const limit_exceeded&) {
        return {
            {"",
             "takes too much work to validate; send less data per request, or simplify the "
             "schema"}};
    }
}

void evaluator::apply(subschema_id id, const json& instance) {
    budget_.spend(1);
    const subschema& schema = schema_.subschemas[id];
    if (schema.is_nullable && instance.is_null()) return;
    if (!schema.has_unevaluated || !instance.is_structured()) return run_keywords(schema, instance);
    // The unevaluated keywords must not see what enclosing or adjacent schemas have evaluated.
    child_set own = empty_set_for(instance);
    child_set* const outer = std::exchange(evaluated_, &own);
    run_keywords(schema, instance);
    evaluated_ = outer;
    if (outer != nullptr) *outer |= own;
}

void evaluator::run_keywords(const subschema& schema, const json& instance) {
    if (++depth_ > subschema_depth_max) throw limit_exceeded();
    for (const keyword& each : schema.keywords) {
        if (is_done()) break;
        budget_.spend(1);
        each(*this, instance);
    }
    --depth_;
}

void evaluator::apply_to_child(subschema_id id, const json& parent, std::size_t position) {
    mark_evaluated(position);
    child_set* const outer = std::exchange(evaluated_, nullptr);
    if (const auto* const items = parent.if_array()) {
        path_.emplace_back(position);
        apply(id, (*items)[position]);
    } else {
        const auto& member = parent.get_object().begin()[position];
        path_.emplace_back(std::string_view(member.key()));
        apply(id, member.value());
    }
    path_.pop_back();
    evaluated_ = outer;
}

bool evaluator::matches(subschema_id id, const json& instance) {
    if (evaluated_ == nullptr) return matches_other(id, instance);
    // Children count as evaluated only if the subschema matches.
    child_set own = empty_set_for(instance);
    child_set* const outer = std::exchange(evaluated_, &own);
    const bool is_valid = apply_separately(id, instance, true).count == 0;
    evaluated_ = outer;
    if (is_valid) *outer |= own;
    return is_valid;
}

bool evaluator::matches_other(subschema_id id, const json& value) {
    child_set* const outer = std::exchange(evaluated_, nullptr);
    const bool is_valid = apply_separately(id, value, true).count == 0;
    evaluated_ = outer;
    return is_valid;
}

evaluator::result
evaluator::apply_separately(subschema_id id, const json& instance, bool is_silent) {
    result outer = std::exchange(result_, {is_silent, path_.size()});
    apply(id, instance);
    return std::exchange(result_, std::move(outer));
}

evaluator::child_set evaluator::empty_set_for(const json& instance) {
    const std::size_t size =
        instance.is_array() ? instance.get_array().size() : instance.get_object().size();
    budget_.spend(1 + size / 1024);
    return child_set(size);
}

void evaluator::fail(std::string_view detail, mismatch kind) {
    if (is_done()) return;
    ++result_.count;
    if (result_.is_silent) return;
    // A constant property is a discriminator, as in {"kind":"refund",...}.
    const std::size_t reach = kind == mismatch::constant ? 1 : 0;
    if (kind != mismatch::other && path_.size() <= result_.path_length + reach)
        result_.is_other_kind = true;
    std::string pointer = pointer_of(path_);
    budget_.spend(pointer.size() / 8);
    result_.faults.push_back({std::move(pointer), std::string(detail)});
}

void evaluator::fail_at(path_segment child, std::string_view detail) {
    path_.push_back(child);
    fail(detail);
    path_.pop_back();
}

// The instance is already invalid, so failed branches may mark children as evaluated. That keeps
// the unevaluated keywords from reporting those children too.
void evaluator::fail_branches(
    std::span<const subschema_id> branches, const json& instance, std::string_view detail
) {
    if (result_.is_silent) return fail(detail);
    std::vector<fault> intended;
    for (const subschema_id branch : branches) {
        result tried = apply_separately(branch, instance, false);
        if (tried.is_other_kind) continue;
        if (tried.count == 0 || !intended.empty()) return fail(detail);
        intended = std::move(tried.faults);
    }
    if (intended.empty()) return fail(detail);
    for (fault& each : intended) {
        if (is_done()) break;
        ++result_.count;
        result_.faults.push_back(std::move(each));
    }
}

} // namespace streamld::schemas
