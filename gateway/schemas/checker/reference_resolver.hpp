#pragma once
// Finds the target of a $ref within one schema document, which may bundle several resources with
// their own $id. Nothing is fetched. Refers to the document, which must outlive it. One thread.

#include "schemas/checker/values.hpp"

#include <deque>
#include <map>

namespace streamld::schemas {

class reference_resolver {
public:
    explicit reference_resolver(const json& root);

    /// `schema` is the object that has the $ref. Throws std::runtime_error if there is no target.
    [[nodiscard]] const json& resolve(const json& schema, std::string_view reference) const;

private:
    /// The root, or a subschema with an identifier.
    struct resource {
        const json* root = nullptr;
        std::string uri;
        resource* parent = nullptr;
        /// What "#" refers to inside it. That is the resource itself, unless it has only an `id`
        /// and the document does not declare draft 4: generators also write `id` as a mere label.
        resource* fragment_base = nullptr;
        std::map<std::string, const json*, std::less<>> anchors = {};

        [[nodiscard]] const json* find(const std::string& fragment) const;
    };

    void index(const json& schema, resource* enclosing);
    resource* identify(const json& schema, resource* enclosing);

    bool is_draft_4_ = false;
    std::deque<resource> resources_;
    std::deque<std::pair<const json*, resource*>> unknown_keywords_; // Values yet to be indexed.
    std::map<const json*, const resource*> resource_of_;
    std::map<std::string, const resource*, std::less<>> by_uri_;
    std::map<std::string, const resource*, std::less<>> by_literal_id_;
};

} // namespace streamld::schemas
