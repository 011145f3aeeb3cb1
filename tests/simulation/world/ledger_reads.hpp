#pragma once
// What an engine answers to each read, by the rules of store/backend/.

#include "simulation/world/ledger.hpp"
#include "store/backend/log_reader.hpp"

namespace streamld::simulation {

[[nodiscard]] store::event_page page_of(const stream_log& log, const store::read_request& request);
[[nodiscard]] store::latest_offsets
latest_of(const stream_log& log, const store::latest_request& request);
[[nodiscard]] store::journal_page
journal_of(const era& present, const store::journal_request& request);

/// Where `last=1` starts with this key.
[[nodiscard]] offset_t before_newest(const stream_log& log, const std::string& key);

} // namespace streamld::simulation
