#pragma once
// The operations that create a stream or add events to it. backend/ describes their results.

#include "store/backend/log_writer.hpp"
#include "store/sqlite/append/write_transaction.hpp"

namespace streamld::store::sqlite {

/// `publish` must live until the transaction ends.
append_outcome append_events(write_transaction& tx, const checked_append& publish);

created_stream ensure_stream(write_transaction& tx, const std::string& stream);

/// `publish` replaces request.append.
stream_info
amend_stream(write_transaction& tx, const checked_append& publish, const amend_request& request);

/// A row of streamld_key_expiry.
struct expiry_row {
    std::int64_t stream_id = 0;
    std::string key; // Empty for the stream itself.
    offset_t offset = 0;
    std::int64_t expires_at = 0;
    std::string owner = "0"; // See store/common/expiry_batch.hpp. 0 stands for none.
};

void save_expiry(connection& db, const expiry_row& row);

} // namespace streamld::store::sqlite
