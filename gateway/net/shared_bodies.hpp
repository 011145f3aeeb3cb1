#pragma once
// Lets unsent responses share a body that has identical bytes, such as the page that one event
// gives to many long-polls. The memory budget then counts that body once. Single thread.

#include "base/memory_budget.hpp"
#include "net/piece.hpp"

#include <array>

namespace streamld::net {

/// Moves the text and the charge that counts it into a piece.
[[nodiscard]] piece make_counted_piece(std::string text, memory_charge& charge);

class shared_bodies {
public:
    /// Makes `charge` count the text and moves it into the piece, unless an unsent body has the
    /// same text. In that case, it releases the charge.
    [[nodiscard]] piece share(std::string text, memory_charge& charge);

private:
    struct slot {
        std::weak_ptr<const void> owner;
        std::string_view bytes; // Valid while the owner exists.
    };

    // A collision only prevents sharing.
    std::array<slot, 64> slots_;
};

} // namespace streamld::net
