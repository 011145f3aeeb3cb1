#pragma once
// The rules every engine applies before it touches its storage. Pure; throws store::error.

#include "store/backend/log_writer.hpp"
#include "store/backend/retention_store.hpp"
#include "store/schema_rule.hpp"

namespace streamld::store {

void require_stream_name(const std::string& name);
void require_consumer_name(const std::string& name);
void require_key(const std::string& key);
void require_offset(offset_t offset);

/// Names, keys, sizes and payloads of a publish.
void require_valid(const append_request& request);

/// The name and the numbers of a trim.
void require_valid(const trim_request& request);
void require_valid(const lease_request& request);
void require_valid(const read_request& request);
void require_valid(const start_point& start);
void require_valid(const latest_request& request);
void require_valid(const pattern_consumer& saved);
void require_valid(const delete_request& request);
void require_valid(const retention_scope& scope);
void require_valid(const retention_rule& rule);
void require_valid(const schema_rule& rule);
void require_valid(const amend_request& request);

} // namespace streamld::store
