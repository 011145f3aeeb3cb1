#pragma once
// The metrics of captured tables. The totals include every capture, so that alerts do not depend on
// the permissions of the scraper's token. Any thread.

#include "store/capture/status.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace streamld {

/// The result names only the streams for which `may_read` returns true.
[[nodiscard]] std::string capture_metrics(
    const store::capture_list& captures, const std::function<bool(std::string_view)>& may_read
);

} // namespace streamld
