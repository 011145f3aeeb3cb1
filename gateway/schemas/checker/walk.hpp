#pragma once
// A schema as a graph, and one payload's way through it: where it is, what was wrong, and how much
// work is left. One thread.

#include "schemas/checker/json_schema.hpp"

#include <boost/json/value.hpp>

#include <functional>
#include <span>

namespace streamld::schemas {

class walk;

/// The place of a subschema in its graph. The root's is 0.
using node_id = std::size_t;

/// Tells the walk what is wrong with the value, if anything is.
using keyword = std::function<void(walk& way, const boost::json::value& value)>;

/// A wrong type or constant says that a subschema is for another kind of value.
enum class mismatch { other, type, constant };

struct schema_graph {
    std::vector<std::vector<keyword>> nodes;
};

class walk {
public:
    walk(const schema_graph& graph, std::int64_t& steps_left) noexcept
        : graph_(graph), steps_left_(steps_left) {}

    /// Once.
    [[nodiscard]] std::vector<fault> faults_of(const boost::json::value& payload);

    // The rest is for keywords.

    /// What is wrong with the value, or with the part of it that has this name or index, is a
    /// fault.
    void require(node_id node, const boost::json::value& value);
    void require_at(std::string_view name, node_id node, const boost::json::value& part);

    /// A question, whose answer is no fault.
    [[nodiscard]] bool fits(node_id node, const boost::json::value& value);

    void fail(std::string_view detail, mismatch what = mismatch::other);
    void fail_at(std::string_view name, std::string_view detail);
    /// Where only one of the choices is of the value's kind, its faults say more than `detail`.
    void fail_among(
        std::span<const node_id> choices, const boost::json::value& value, std::string_view detail
    );

    /// A step is about what a simple keyword takes. Ends the walk where none are left.
    void spend(std::size_t steps);

    /// No more faults are wanted.
    [[nodiscard]] bool has_enough() const noexcept {
        return found_.count >= (found_.is_question ? 1 : faults_max);
    }

private:
    struct findings {
        bool is_question = false; // Then faults are only counted.
        std::size_t level = 0;    // The length of the path at which they began.
        bool is_other_kind = false;
        std::size_t count = 0;
        std::vector<fault> faults = {};
    };

    findings try_apart(node_id node, const boost::json::value& value, bool is_question);

    const schema_graph& graph_;
    std::int64_t& steps_left_;
    std::size_t depth_ = 0;
    std::vector<std::string_view> path_;
    findings found_;
};

} // namespace streamld::schemas
