#include "net/http2/sparse_buffer.hpp"

#include <cstdlib>
#include <memory>
#include <sys/mman.h>
#include <unistd.h>

namespace streamld::net::http2 {

/// malloc() often returns pages that are resident because a TLS handshake has just used them.
void* allocate_sparse_buffer(std::size_t bytes) noexcept {
    const auto page_bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
    void* const buffer = std::malloc(bytes);
    void* first_page = buffer;
    if (buffer != nullptr && std::align(page_bytes, page_bytes, first_page, bytes) != nullptr)
        ::madvise(first_page, bytes - bytes % page_bytes, MADV_DONTNEED);
    return buffer;
}

} // namespace streamld::net::http2
