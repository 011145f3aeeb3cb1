#include "schemas/checker/schema_reader.hpp"

#include "base/percent_encoding.hpp"
#include "schemas/checker/values.hpp"

#include <algorithm>
#include <optional>
#include <stdexcept>

namespace streamld::schemas {

namespace {

constexpr std::size_t patterns_max = 256;
constexpr std::size_t patterns_size_max = 250'000;

std::optional<std::string>
pointer_to(const boost::json::value* part, const boost::json::value& whole) {
    if (part == &whole) return "";
    if (const auto* const members = whole.if_object())
        for (const auto& member : *members)
            if (const auto rest = pointer_to(part, member.value()))
                return pointer_step(member.key()) + *rest;
    if (const auto* const items = whole.if_array())
        for (std::size_t i = 0; i < items->size(); ++i)
            if (const auto rest = pointer_to(part, (*items)[i]))
                return '/' + std::to_string(i) + *rest;
    return std::nullopt;
}

/// What stands before its #, and what behind.
std::pair<std::string, std::string> split_address(const boost::json::value& address) {
    if (!address.is_string()) throw std::runtime_error("must be a string");
    const std::string text(address.get_string());
    const auto mark = text.find('#');
    if (mark == std::string::npos) return {text, ""};
    const std::string fragment = text.substr(mark + 1);
    return {text.substr(0, mark), percent_decode(fragment, false).value_or(fragment)};
}

} // namespace

schema_reader::schema_reader(const boost::json::value& root) {
    try {
        node_of(root, &root);
        // A reference may name what stands behind it, so all that is known is read before it.
        for (node_id read = 0, referred = 0; referred < sources_.size();) {
            const bool is_unread = read < sources_.size();
            current_ = is_unread ? read++ : referred++;
            if (is_unread)
                read_node();
            else
                read_reference();
        }
        refuse_circles();
    } catch (const std::runtime_error& wrong) {
        throw std::invalid_argument('#' + pointer_to(at_, root).value_or("") + ": " + wrong.what());
    }
}

void schema_reader::read_node() {
    const json& text = *sources_[current_].text;
    at_ = &text;
    if (text == false) add([](walk& way, const json&) { way.fail("is not allowed"); });
    if (text.is_bool()) return;
    if (!text.is_object()) throw std::runtime_error("a schema is an object, true or false");
    // As the answer to a GET is. Taken for a note, it would let everything in.
    if (current_ == 0 && sibling("schema") != nullptr)
        throw std::runtime_error("send the schema itself, not an object with the member `schema`");
    read_names();
    for (const auto& member : text.get_object()) {
        at_ = &member.value();
        read_keyword(member.key(), member.value());
    }
}

void schema_reader::read_names() {
    source& own = sources_[current_];
    at_ = sibling("$id");
    if (at_ != nullptr) {
        const auto [id, anchor] = split_address(*at_);
        if (!id.empty()) {
            own.base = own.text;
            by_id_.emplace(id, own.text);
        }
        if (!anchor.empty()) by_anchor_[{own.base, anchor}] = own.text;
    }
    at_ = sibling("$anchor");
    if (at_ != nullptr) by_anchor_[{own.base, split_address(*at_).first}] = own.text;
}

void schema_reader::read_reference() {
    at_ = sibling("$ref");
    if (at_ == nullptr) return;
    const auto [id, fragment] = split_address(*at_);
    const json* const base = id.empty() ? sources_[current_].base : by_id_[id];
    if (base == nullptr)
        throw std::runtime_error(
            shown(*at_) + " is no $id in this schema, and nothing is fetched; put it under $defs"
        );
    boost::system::error_code absent;
    const bool is_pointer = fragment.empty() || fragment.starts_with('/');
    const json* const target =
        is_pointer ? base->find_pointer(fragment, absent) : by_anchor_[{base, fragment}];
    if (target == nullptr) throw std::runtime_error(shown(*at_) + " is not in this schema");
    add([node = in_place(*target, base)](walk& way, const json& value) { way.require(node, value); }
    );
}

const boost::json::value* schema_reader::sibling(std::string_view name) const {
    const auto* const members = sources_[current_].text->if_object();
    return members == nullptr ? nullptr : members->if_contains(name);
}

node_id schema_reader::node_of(const json& text, const json* base) {
    const auto [place, is_new] = known_.emplace(&text, sources_.size());
    if (is_new) {
        sources_.push_back({&text, base != nullptr ? base : sources_[current_].base});
        graph_.nodes.emplace_back();
    }
    return place->second;
}

node_id schema_reader::in_place(const json& text, const json* base) {
    const node_id node = node_of(text, base);
    return sources_[current_].in_place.emplace_back(node);
}

const pattern& schema_reader::pattern_of(std::string_view text) {
    const auto [place, is_new] = patterns_.try_emplace(std::string(text), text);
    if (is_new) patterns_size_ += place->second.size();
    if (patterns_.size() > patterns_max || patterns_size_ > patterns_size_max)
        throw std::runtime_error("the schema's patterns are more than 256, or too large together");
    return place->second;
}

// Takes away each node that nothing leads to. What stays is in a circle, or behind one.
void schema_reader::refuse_circles() {
    std::vector<std::size_t> ways_in(sources_.size());
    for (const source& each : sources_)
        for (const node_id next : each.in_place)
            ++ways_in[next];
    std::vector<node_id> taken;
    for (node_id node = 0; node < sources_.size(); ++node)
        if (ways_in[node] == 0) taken.push_back(node);
    for (std::size_t i = 0; i < taken.size(); ++i)
        for (const node_id next : sources_[taken[i]].in_place)
            if (--ways_in[next] == 0) taken.push_back(next);
    for (node_id node = 0; node < sources_.size(); ++node) {
        at_ = sources_[node].text;
        if (ways_in[node] > 0)
            throw std::runtime_error("$ref leads here in a circle that enters no member or item");
    }
}

} // namespace streamld::schemas
