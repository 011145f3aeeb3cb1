#include "net/sparse_buffer.hpp"

#include <cstdlib>
#include <memory>
#include <sys/mman.h>
#include <unistd.h>

namespace streamld::net {

namespace {

void discard_pages(void* start, std::size_t bytes) noexcept {
    const auto page_bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
    if (std::align(page_bytes, page_bytes, start, bytes) != nullptr)
        ::madvise(start, bytes - bytes % page_bytes, MADV_DONTNEED);
}

} // namespace

/// malloc() often returns pages that are resident because a TLS handshake has just used them.
void* allocate_sparse_buffer(std::size_t bytes) noexcept {
    void* const buffer = std::malloc(bytes);
    if (buffer != nullptr) discard_pages(buffer, bytes);
    return buffer;
}

void release_spare_pages(std::string& text) noexcept {
    discard_pages(text.data() + text.size() + 1, text.capacity() - text.size());
}

} // namespace streamld::net
