#pragma once
// The checks that detect a restored store. An engine passes one to store_observer::trouble() as the
// error code, and the gateway logs its message as `reason`. Any thread.

#include <boost/system/error_code.hpp>

#include <cstdint>

namespace streamld::store {

enum class restore_cause : std::uint8_t {
    event_missing = 1,
    store_copied,
    // Postgres only:
    timeline_changed,
    epochs_changed,
    journal_shortened,
    tables_recreated,
    sequence_reused,
};

[[nodiscard]] boost::system::error_code make_error_code(restore_cause cause) noexcept;

} // namespace streamld::store
