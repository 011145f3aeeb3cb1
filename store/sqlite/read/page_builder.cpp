#include "store/sqlite/read/page_builder.hpp"

#include "store/common/attributed.hpp"
#include "store/sqlite/stream_table.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

void page_builder::add(const statement& row) {
    event_view event{
        .offset = offset_of(row.integer(0)),
        .created_at = row.integer(1),
        .key = row.is_null(6) ? std::string_view() : row.bytes(6),
        .content_type = row.is_null(5) ? default_content_type : row.bytes(5),
        .is_snapshot = row.integer(3) != 0,
        .is_checked = row.integer(4) != 0,
        .millisecond = static_cast<std::int16_t>(row.integer(2)),
    };
    if (row.is_null(7)) {
        event.payload = row.bytes(8);
        return add(event);
    }
    const bool is_json = row.is_text(8); // Reading the bytes can change the type.
    const wrapped_content wrapped = wrap({event.content_type, row.bytes(8), row.bytes(7)}, is_json);
    event.content_type = wrapped.content_type;
    event.payload = wrapped.payload;
    add(event);
}

void page_builder::add(event_view event) {
    event.content_type = keep_type(event.content_type);
    event.key = keep(event.key);
    event.payload = keep(event.payload);
    size_ += event.payload.size() + event.key.size();
    page_.events.push_back(event);
}

// Neighbours mostly share their type.
std::string_view page_builder::keep_type(std::string_view type) {
    if (!page_.events.empty() && page_.events.back().content_type == type)
        return page_.events.back().content_type;
    return keep(type);
}

std::string_view page_builder::keep(std::string_view bytes) {
    if (bytes.empty()) return {};
    char* room = room_for(bytes.size());
    std::memcpy(room, bytes.data(), bytes.size());
    return {room, bytes.size()};
}

char* page_builder::room_for(std::size_t size) {
    if (size > left_) {
        const std::size_t chunk = std::max(size, next_chunk_);
        next_chunk_ = std::min(next_chunk_ * 4, chunk_max);
        // Not make_unique, which would clear the memory first.
        std::unique_ptr<char[]> fresh(new char[chunk]);
        at_ = fresh.get();
        left_ = chunk;
        if (page_.bytes == nullptr) {
            page_.bytes = std::move(fresh);
        } else {
            page_.more_bytes.push_back(std::move(fresh));
        }
    }
    char* room = at_;
    at_ += size;
    left_ -= size;
    return room;
}

} // namespace streamld::store::sqlite
