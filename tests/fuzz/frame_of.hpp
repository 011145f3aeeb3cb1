#pragma once

#include "encoding/frame.hpp"

#include <string>

namespace streamld::fuzz {

/// Encodes one event of a stream whose name needs escaping.
inline std::string frame_of(const store::event_view& event, wire_format format) {
    block_builder builder("a\"b", "00000000000000aa", format);
    builder.add(event);
    return std::string(builder.finish({})->bytes(0, 1));
}

} // namespace streamld::fuzz
