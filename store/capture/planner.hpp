#pragma once
// Collects the facts about a table and its capture, and turns them into a plan. The functions only
// read the database, and throw errc::precondition with a reason for the operator.

#include "store/capture/database.hpp"
#include "store/capture/decision.hpp"
#include "store/capture/operations.hpp"

namespace streamld::store {

[[nodiscard]] capture_plan plan_capture(capture_database& db, const capture_request& request);

/// The plan has only the stream and the names. Adds to `warnings` if the stream is a guess.
[[nodiscard]] capture_plan plan_removal(
    capture_database& db, const capture_request& request, std::vector<std::string>& warnings
);

/// What a gateway may do with an installed capture.
[[nodiscard]] capture_decision plan_repair(capture_database& db, const capture_status& status);

} // namespace streamld::store
