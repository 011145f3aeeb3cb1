#pragma once
// The text of an event stream: `data` events, and the `control` event that follows each with the
// reader's place. One for each reader; no waiting.

#include "api/durable/reading.hpp"

#include <string>
#include <string_view>

namespace streamld::api::durable {

enum class progress { behind, up_to_date, closed };

class event_text {
public:
    explicit event_text(const read_start& start);

    /// `frames`: in the format of read_content.
    [[nodiscard]] std::string data(std::string_view frames);
    [[nodiscard]] std::string control(store::offset_t after, progress reached) const;

private:
    read_content content_; // Between calls: the first bytes of a character that an append has cut.
    bool is_binary_;
    std::string epoch_;
    std::string cursor_;
};

} // namespace streamld::api::durable
