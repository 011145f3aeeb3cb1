#pragma once

// Signals before the gateway can do what they ask for. Process 1 of a container gets only those
// that it has a handler for, and the start may wait long for a database.

namespace streamld::app {

/// SIGTERM and SIGINT end the process at once, with status 0, and SIGHUP does nothing. Holds until
/// Asio's signal sets take the signals over.
void handle_signals_of_start();

} // namespace streamld::app
