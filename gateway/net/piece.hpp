#pragma once
// What leaves through an outbox: bytes, and whoever keeps them alive. Any thread.

#include <memory>
#include <string>
#include <string_view>

namespace streamld::net {

/// No owner for literals.
struct piece {
    std::shared_ptr<const void> owner;
    std::string_view bytes;
};

[[nodiscard]] inline piece make_piece(std::string text) {
    auto owner = std::make_shared<const std::string>(std::move(text));
    const std::string_view bytes = *owner;
    return {std::move(owner), bytes};
}

} // namespace streamld::net
