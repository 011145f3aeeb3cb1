#pragma once
// A message as a client of StreamLD may write it in JSON-LD: names with a prefix, as whole IRIs or
// as aliases of the message's own @context, and values as nodes. Brings them into the plain words
// of docs/reference/websocket.md. This is no JSON-LD processor: a context that stands elsewhere is
// not fetched. Pure; views point into the message's text.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

class linked_terms {
public:
    /// For messages without a context of their own.
    linked_terms() = default;

    /// `context`: the value of the message's @context, valid JSON.
    explicit linked_terms(std::string_view context);

    /// `streamld:after`, its IRI or an alias of it is `after`; an alias of a keyword is the
    /// keyword. Any other name stays as it is.
    [[nodiscard]] std::string plain_name(std::string name) const;

    /// What `{"@id":x}` or `{"@value":x}` says, also alone in an array: x. Any other value stays as
    /// it is.
    [[nodiscard]] std::string_view plain_value(std::string_view raw) const;

    /// Writes out a prefix that the message's context defines: `shop:a` may be a stream's URL.
    [[nodiscard]] std::string whole_iri(std::string text) const;

private:
    void read(std::string_view context);
    [[nodiscard]] std::optional<std::string_view> find(std::string_view term) const noexcept;
    [[nodiscard]] std::string expanded(std::string text) const;

    std::map<std::string, std::string, std::less<>> terms_; // As the context maps them.
};

} // namespace streamld::api
