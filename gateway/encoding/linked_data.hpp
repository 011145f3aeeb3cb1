#pragma once
// Whether a JSON-LD processor can expand a payload. One that it cannot would spoil the page or
// frame around it, so the frames keep it apart. Pure; any thread.

#include <string_view>

namespace streamld {

/// `payload` is valid JSON. False only where JSON-LD 1.1 makes it an error: in doubt, such as under
/// a context that stands elsewhere, it is true.
[[nodiscard]] bool is_expandable(std::string_view payload);

} // namespace streamld
