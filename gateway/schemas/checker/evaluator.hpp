#pragma once
// A compiled schema, and the evaluation of one payload against it. The evaluator tracks the
// location in the payload, the errors, the depth and the work. One thread.

#include "schemas/checker/json_schema.hpp"
#include "schemas/checker/values.hpp"
#include "schemas/checker/work_budget.hpp"

#include <boost/dynamic_bitset.hpp>

#include <functional>
#include <span>
#include <variant>

namespace streamld::schemas {

class evaluator;

/// A compiled keyword. It reports to the evaluator what is wrong with the instance.
using keyword = std::function<void(evaluator& run, const json& instance)>;

/// An index into compiled_schema::subschemas. The root has 0.
using subschema_id = std::size_t;

struct subschema {
    std::vector<keyword> keywords;
    bool is_nullable = false;     // OpenAPI 3.0: null is valid whatever the keywords say.
    bool has_unevaluated = false; // It has unevaluatedProperties or unevaluatedItems.
};

struct compiled_schema {
    std::vector<subschema> subschemas;
    std::vector<std::string> warnings;
};

/// A wrong type or constant shows that a branch of anyOf or oneOf is for another kind of instance.
enum class mismatch { other, type, constant };

class evaluator {
public:
    /// The name of a property, or the index of an item.
    using path_segment = std::variant<std::string_view, std::size_t>;

    evaluator(const compiled_schema& schema, std::int64_t& steps_left) noexcept
        : schema_(schema), budget_(steps_left) {}

    /// Call it only once.
    [[nodiscard]] std::vector<fault> validate(const json& payload);

    // The remaining functions are for keywords. A child is a property or an item of `parent`, given
    // by its position.

    /// Applies a subschema and reports its errors.
    void apply(subschema_id id, const json& instance);
    void apply_to_child(subschema_id id, const json& parent, std::size_t position);

    /// Applies a subschema without reporting errors.
    [[nodiscard]] bool matches(subschema_id id, const json& instance);
    /// The same for a value other than the current instance, such as an item or a property name.
    [[nodiscard]] bool matches_other(subschema_id id, const json& value);

    /// True if an unevaluatedProperties or unevaluatedItems applies to the current instance.
    [[nodiscard]] bool tracks_evaluated() const noexcept { return evaluated_ != nullptr; }

    [[nodiscard]] bool is_evaluated(std::size_t position) const { return (*evaluated_)[position]; }

    void mark_evaluated(std::size_t position) {
        if (evaluated_ != nullptr) evaluated_->set(position);
    }

    void fail(std::string_view detail, mismatch kind = mismatch::other);
    void fail_at(path_segment child, std::string_view detail);
    /// If only one branch is for this kind of instance, reports its errors instead of `detail`.
    void fail_branches(
        std::span<const subschema_id> branches, const json& instance, std::string_view detail
    );

    /// True if further errors would not be recorded.
    [[nodiscard]] bool is_done() const noexcept {
        return result_.count >= (result_.is_silent ? 1 : faults_max);
    }

    [[nodiscard]] work_budget& budget() noexcept { return budget_; }

private:
    using child_set = boost::dynamic_bitset<>;

    struct result {
        bool is_silent = false;      // Errors are only counted.
        std::size_t path_length = 0; // At the start of this evaluation.
        bool is_other_kind = false;
        std::size_t count = 0;
        std::vector<fault> faults = {};
    };

    void run_keywords(const subschema& schema, const json& instance);
    result apply_separately(subschema_id id, const json& instance, bool is_silent);
    child_set empty_set_for(const json& instance);

    const compiled_schema& schema_;
    work_budget budget_;
    std::size_t depth_ = 0;
    std::vector<path_segment> path_;
    child_set* evaluated_ = nullptr; // The evaluated children of the current instance, if tracked.
    result result_;
};

} // namespace streamld::schemas
