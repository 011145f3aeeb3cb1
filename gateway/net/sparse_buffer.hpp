#pragma once
// Buffers whose unused pages take no memory. Any thread.

#include <cstddef>
#include <string>

namespace streamld::net {

/// Like malloc(), but the whole pages of the buffer use no memory until they are written. nghttp2
/// keeps 16 KiB per connection for the outgoing frame, but writes only headers into it.
[[nodiscard]] void* allocate_sparse_buffer(std::size_t bytes) noexcept;

/// Returns the whole pages between the size and the capacity to the kernel.
void release_spare_pages(std::string& text) noexcept;

} // namespace streamld::net
