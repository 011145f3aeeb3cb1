#pragma once
// Tells the operator when the mirror's token keeps it from copying. Upstream hides the streams that
// a token may not read, so such a mirror would otherwise look healthy. The mirror's thread.

#include "mirror/messages.hpp"

namespace streamld::mirror {

class token_check {
public:
    explicit token_check(std::vector<std::string> patterns);

    /// Throws std::runtime_error if the token may read none of the patterns.
    void take(const answer& given);

    /// Warns once about each pattern that has matched no stream, if the token may be the cause.
    void warn();

private:
    const std::vector<std::string> patterns_;
    std::set<std::string> unmatched_;
    std::set<std::string> suspected_; // Patterns that the token does not cover.
};

} // namespace streamld::mirror
