#pragma once
// A pattern is stale while any of its streams that the reader may read is stale. Call this on the
// hub's thread.

#include "base/name_pattern.hpp"
#include "base/name_set.hpp"
#include "hub/hub.hpp"

namespace streamld {

[[nodiscard]] bool
has_stale_stream(const hub& owner, const name_pattern& pattern, const name_set_ptr& granted);

} // namespace streamld
