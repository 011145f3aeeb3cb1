#pragma once
// Upstream's side: from a mirror's question to what the store has for it now. Nothing is kept
// between two questions, so any gateway of the store can answer the next. On the caller's thread.

#include "mirror/messages.hpp"
#include "store/backend/backend.hpp"

#include <functional>

namespace streamld::mirror {

struct source {
    store::backend& log;
    std::function<bool(std::string_view stream)> may_read; // Others seem never to have existed.
    store::deadline_t deadline;
};

/// Both outlive the call. Throws store::error.
boost::asio::awaitable<answer> find_answer(const source& from, const question& asked);

/// Tells the mirror which of its patterns the token's `granted` patterns do not cover.
void add_access(answer& given, const question& asked, std::span<const std::string> granted);

} // namespace streamld::mirror
