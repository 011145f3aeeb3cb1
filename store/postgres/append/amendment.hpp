#pragma once
// Changes a stream's attributes and its own rule together with a publish, as backend::amend()
// describes. The function runs on the engine's loop, and throws store::error.

#include "store/backend/log_writer.hpp"
#include "store/postgres/commit_hooks.hpp"
#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

boost::asio::awaitable<stream_info>
amend_stream(connection& db, const commit_hooks& hooks, amend_request request, deadline_t deadline);

} // namespace streamld::store::postgres
