#include "schemas/checker/library_keyword.hpp"

#include "schemas/checker/values.hpp"

// Without this the library aborts at a malformed schema.
#define VALIJSON_USE_EXCEPTIONS 1
#include <utility>
#include <valijson/adapters/boost_json_adapter.hpp>
#include <valijson/schema_parser.hpp>
#include <valijson/validator.hpp>

namespace streamld::schemas {

namespace {

using valijson::adapters::BoostJsonAdapter;

constexpr const char* demand_name = "$demand";
constexpr const char* question_name = "$question";

/// The innermost call of the library on this thread, since it hands nothing of ours to a link.
struct library_call {
    library_call(walk& on, const boost::json::value& judged) noexcept
        : way(on), value(judged), outer(std::exchange(current, this)) {}

    library_call(const library_call&) = delete;
    library_call& operator=(const library_call&) = delete;

    ~library_call() { current = outer; }

    static inline thread_local const library_call* current = nullptr;
    walk& way;
    const boost::json::value& value;
    const library_call* const outer;
};

class link_constraint final : public valijson::constraints::PolyConstraint {
public:
    link_constraint(node_id node, bool is_question) noexcept
        : node_(node), is_question_(is_question) {}

    /// `context` is empty for the call's own value, else "[name]" or "[index]" of a part of it.
    bool
    validate(const valijson::adapters::Adapter&, const std::vector<std::string>& context, valijson::ValidationResults*)
        const override {
        walk& way = library_call::current->way;
        const auto& value = library_call::current->value;
        if (is_question_) return way.fits(node_, value);
        if (context.empty()) {
            way.require(node_, value);
        } else {
            const std::string name = context.back().substr(1, context.back().size() - 2);
            way.require_at(
                name, node_, value.is_array() ? value.at(std::stoul(name)) : value.at(name)
            );
        }
        return !way.has_enough();
    }

private:
    Constraint* cloneInto(void* place) const override { return new (place) link_constraint(*this); }

    std::size_t sizeOf() const override { return sizeof(link_constraint); }

    node_id node_;
    bool is_question_;
};

class link_builder final : public valijson::ConstraintBuilder {
public:
    explicit link_builder(bool is_question) noexcept : is_question_(is_question) {}

    valijson::constraints::Constraint* make(const valijson::adapters::Adapter& node
    ) const override {
        return new link_constraint(static_cast<node_id>(node.asInteger()), is_question_);
    }

private:
    bool is_question_;
};

/// The library goes through the members for `properties`, and through a string for its length.
std::size_t steps_through(const boost::json::value& value) {
    std::size_t steps = value.is_string() ? value.get_string().size() / 64 : 0;
    if (const auto* const members = value.if_object())
        for (const auto& member : *members)
            steps += 1 + member.key().size() / 256;
    return steps;
}

} // namespace

boost::json::value demand_link(node_id node) {
    return boost::json::object{{demand_name, static_cast<std::int64_t>(node)}};
}

boost::json::value question_link(node_id node) {
    return boost::json::object{{question_name, static_cast<std::int64_t>(node)}};
}

verdict library_verdict(const boost::json::object& keywords) {
    const boost::json::value document = keywords;
    const auto schema = std::make_shared<valijson::Schema>();
    valijson::SchemaParser parser; // Owns its builders.
    parser.addConstraintBuilder(demand_name, new link_builder(false));
    parser.addConstraintBuilder(question_name, new link_builder(true));
    parser.populateSchema(BoostJsonAdapter(document), *schema);

    const std::size_t own_steps = bulk_of(document) / 256;
    const bool compares = keywords.contains("const");
    const bool goes_through = keywords.contains("properties") || keywords.contains("minLength") ||
                              keywords.contains("maxLength");
    return [=](walk& way, const boost::json::value& value) {
        // It copies the value's strings for each comparison.
        way.spend(own_steps + (compares ? (1 + own_steps) * (bulk_of(value) / 256) : 0));
        if (goes_through) way.spend(steps_through(value));
        const library_call call(way, value);
        std::unordered_map<std::string, std::regex> no_patterns;
        valijson::ValidationVisitor<BoostJsonAdapter> visitor(
            BoostJsonAdapter(value), {}, true, nullptr, no_patterns
        );
        return visitor.validateSchema(*schema);
    };
}

} // namespace streamld::schemas
