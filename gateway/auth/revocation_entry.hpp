#pragma once
// Interprets one event of the stream of --revocations (docs/reference/revocation.md). An entry that
// is not understood rejects all of the user's credentials. Values; any thread.

#include "auth/revocation_list.hpp"
#include "store/requests.hpp"

namespace streamld::auth {

enum class entry_error { no_key, time_in_milliseconds, unreadable_time };

struct revocation_entry {
    std::optional<double> issued_before; // The argument for revocation_list::set().
    std::optional<entry_error> error = {};
};

[[nodiscard]] revocation_entry parse_revocation(const store::event_view& stored);

/// Describes `count` entries with this error, one of which is the event `sequence`.
[[nodiscard]] revocation_problem
describe_entry_error(entry_error error, store::offset_t sequence, std::size_t count);

} // namespace streamld::auth
