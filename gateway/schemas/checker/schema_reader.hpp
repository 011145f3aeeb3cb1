#pragma once
// Makes a schema's graph: schema_reader.cpp finds the subschemas and what refers to them, and
// schema_reader_keywords.cpp reads each. Without recursion, since references may go any way.
// One thread; throws std::invalid_argument.

#include "schemas/checker/pattern.hpp"

#include <deque>
#include <map>

namespace streamld::schemas {

class schema_reader {
public:
    explicit schema_reader(const boost::json::value& root);

    [[nodiscard]] schema_graph take_graph() noexcept { return std::move(graph_); }

private:
    using json = boost::json::value;

    struct source {
        const json* text;
        const json* base; // What `#` means: the nearest schema around it with an $id.
        std::vector<node_id> in_place = {}; // Those that it applies to the same value.
    };

    // These are about the node `current_`, and throw std::runtime_error.
    void read_node();
    void read_names();
    void read_reference();
    void read_keyword(std::string_view name, const json& given);
    bool read_for_any_value(std::string_view name, const json& given);
    bool read_for_scalars(std::string_view name, const json& given);
    bool read_for_arrays(std::string_view name, const json& given);
    bool read_for_objects(std::string_view name, const json& given);
    void read_type(const json& given);
    void read_choices(std::string_view name, const json& given);
    void read_tuple(const json& first, const json* others);
    void read_other_members();
    void read_dependencies(const json& given);

    void add(keyword one) { graph_.nodes[current_].push_back(std::move(one)); }

    void add_judged(
        const boost::json::object& keywords, std::string detail, mismatch what = mismatch::other
    );
    void
    add_judged_at(const boost::json::object& keywords, std::string_view name, std::string detail);
    [[nodiscard]] const json* sibling(std::string_view name) const;
    node_id node_of(const json& text, const json* base = nullptr);
    node_id in_place(const json& text, const json* base = nullptr);
    const pattern& pattern_of(std::string_view text);

    void refuse_circles();

    schema_graph graph_;
    std::deque<source> sources_; // One for each node.
    std::map<const json*, node_id> known_;
    std::map<std::string, const json*, std::less<>> by_id_;
    std::map<std::pair<const json*, std::string>, const json*> by_anchor_;
    std::map<std::string, pattern, std::less<>> patterns_;
    std::size_t patterns_size_ = 0;
    node_id current_ = 0;
    const json* at_ = nullptr; // What is being read, for a message.
};

} // namespace streamld::schemas
