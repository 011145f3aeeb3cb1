#pragma once
// Allocates buffers that usually stay almost empty. nghttp2 keeps 16 KiB per connection for the
// outgoing frame, but writes only headers into it, because DATA is not copied. Any thread.

#include <cstddef>

namespace streamld::net::http2 {

/// Like malloc(), but the whole pages of the buffer use no memory until they are written.
[[nodiscard]] void* allocate_sparse_buffer(std::size_t bytes) noexcept;

} // namespace streamld::net::http2
