#pragma once
// Decides which streams a capture publishes to: one stream, or one per tenant if --stream is a
// template such as orders.{tenant_id}. The functions only read the database, and throw
// errc::precondition with a reason for the operator.

#include "store/capture/database.hpp"

namespace streamld::store {

/// Returns the column that plan.stream names as a template, or an empty string for a plain stream.
/// `is_remembered` says that the store has a record of this capture.
[[nodiscard]] std::string
find_tenant_column(const capture_plan& plan, const capture_list& captures, bool is_remembered);

/// Refuses a new capture whose streams overlap another capture or seem to have another use.
void require_free_streams(
    const capture_plan& plan, const capture_list& captures, const target_stream& target
);

} // namespace streamld::store
