#pragma once
// The contents of events as array parameters, in the form in which streamld.event stores them.
// Pure; any thread.

#include "store/postgres/libpq/query.hpp"

#include <string_view>

namespace streamld::store::postgres {

struct content_columns {
    array_builder content_types{type_oid::text};
    array_builder payloads{type_oid::bytes};
    array_builder attributes{type_oid::text};
    array_builder json_wrappers{type_oid::boolean};

    /// Splits a wrapper (store/common/attributed.hpp) if a read can reproduce it exactly.
    void add(std::string_view content_type, std::string_view payload);

    /// Appends the four arrays to the statement's parameters.
    void move_to(query& statement);
};

} // namespace streamld::store::postgres
