#pragma once
// Compares a captured table with its streams, with the functions of load.sql. Only the batches hold
// the capture's lock, and the queue is drained between them, so changes keep flowing. Blocking.

#include "store/postgres/capture/session.hpp"

namespace streamld::store::postgres {

/// The triggers must be installed. This also ends the stale state. After an interruption, another
/// call publishes only what is left.
void load_capture(capture_session& session, const capture_plan& plan);

/// Returns once the capture's changes that are queued now are published. A gateway waits for its
/// relay, and the command publishes them itself.
void drain_capture(capture_session& session, const std::string& stream);

} // namespace streamld::store::postgres
