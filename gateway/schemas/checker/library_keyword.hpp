#pragma once
// Keywords as valijson judges them; nothing else knows that library. In the place of each subschema
// it is given a link, which leads back to the walk. Immutable; any thread.

#include "schemas/checker/walk.hpp"

namespace streamld::schemas {

/// What the linked subschema finds wrong is a fault, as under `properties`.
[[nodiscard]] boost::json::value demand_link(node_id node);
/// It is only asked, as under `anyOf`.
[[nodiscard]] boost::json::value question_link(node_id node);

using verdict = std::function<bool(walk& way, const boost::json::value& value)>;

/// `keywords` are of draft 7, with links. Throws std::runtime_error where they are malformed.
[[nodiscard]] verdict library_verdict(const boost::json::object& keywords);

} // namespace streamld::schemas
