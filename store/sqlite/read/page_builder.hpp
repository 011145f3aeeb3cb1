#pragma once
// Copies rows into a page. The bytes go into chunks that never move, so the views stay valid while
// the page grows.

#include "store/requests.hpp"
#include "store/sqlite/file/connection.hpp"

#include <cstring>

namespace streamld::store::sqlite {

class page_builder {
public:
    explicit page_builder(event_page& page) noexcept : page_(page) {}

    /// The row must begin with the columns of streamld_event, in their order.
    void add(const statement& row);
    void add(event_view event);

    /// Returns a copy that lives as long as the page.
    std::string_view keep(std::string_view bytes);

    [[nodiscard]] std::size_t size() const noexcept { return size_; }

private:
    static constexpr std::size_t first_chunk = 256; // A slice can have thousands of pages.
    // Below malloc's threshold for mapping, where each page of a chunk would cost a fault.
    static constexpr std::size_t chunk_max = std::size_t{64} << 10;

    std::string_view keep_type(std::string_view type);
    char* room_for(std::size_t size);

    event_page& page_;
    char* at_ = nullptr;
    std::size_t left_ = 0;
    std::size_t next_chunk_ = first_chunk;
    std::size_t size_ = 0; // Payloads and keys, which is what a reader's limit counts.
};

} // namespace streamld::store::sqlite
