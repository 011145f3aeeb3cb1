#pragma once
// A stream with its attributes and its own rule: read in one snapshot, and changed together with a
// publish. The engine's loop; throws store::error.

#include "store/postgres/append/group_commit.hpp"

#include <string>
#include <vector>

namespace streamld::store::postgres {

/// For whoever holds the stream.
[[nodiscard]] query
set_attributes_query(const std::string& stream, const stream_attributes& attributes);

boost::asio::awaitable<described_stream> describe_stream(
    connection& db, std::string stream, std::vector<std::string> names, deadline_t deadline
);

/// `tell` hears of what was published.
boost::asio::awaitable<stream_info> amend_stream(
    connection& db, group_commit::actions tell, amend_request request, deadline_t deadline
);

} // namespace streamld::store::postgres
