#include "mirror/token_check.hpp"

#include "base/log.hpp"
#include "base/name_pattern.hpp"
#include "mirror/upstream.hpp"

#include <algorithm>

namespace streamld::mirror {

token_check::token_check(std::vector<std::string> patterns)
    : patterns_(std::move(patterns)), unmatched_(patterns_.begin(), patterns_.end()) {}

void token_check::take(const answer& given) {
    const auto is_denied = [&given](const std::string& one) { return given.denied.contains(one); };
    if (std::ranges::all_of(patterns_, is_denied))
        throw rejection(
            "the token may not read any stream that --mirror-stream specifies; put a token with "
            "the `subscribe` permission for these streams in --mirror-token-file"
        );
    std::erase_if(unmatched_, [&given](const std::string& pattern) {
        return std::ranges::any_of(given.streams, [&pattern](const auto& one) {
            return one.second.info.bounds.exists && covers(pattern, one.first);
        });
    });
    suspected_.clear();
    for (const std::string& pattern : unmatched_)
        if (is_denied(pattern) || given.restricted.contains(pattern)) suspected_.insert(pattern);
}

void token_check::warn() {
    for (const std::string& pattern : std::exchange(suspected_, {})) {
        unmatched_.erase(pattern);
        log::write(
            log::level::warning,
            "mirror",
            "the upstream has no matching stream that the token may read; check the token's "
            "`subscribe` permission",
            {{"pattern", pattern}}
        );
    }
}

} // namespace streamld::mirror
