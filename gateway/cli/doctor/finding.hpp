#pragma once
// What `streamld doctor` has found out, and what mends it. Values; any thread.

#include <string>
#include <string_view>
#include <vector>

namespace streamld::app::doctor {

/// What to change at one program: lines of its configuration, and where they belong.
struct cure {
    std::string_view program; // "nginx"
    std::string_view place;   // "in the location with proxy_pass", or "remove"
    std::string lines;
};

enum class verdict {
    good,
    remark, // Worth knowing; nothing is broken.
    fault,
};

struct finding {
    std::string_view check; // For scripts: "buffering".
    verdict is = verdict::good;
    std::string text; // The cause, in a sentence without its full stop.
    std::vector<cure> cures = {};
};

} // namespace streamld::app::doctor
