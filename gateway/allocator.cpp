// Replaces operator new and delete in the program. Builds with sanitizers omit this file.

#include "base/block_cache.hpp"

#include <cstddef>
#include <new>

namespace {

constinit thread_local streamld::block_cache thread_cache;

} // namespace

void* operator new(std::size_t bytes) {
    return thread_cache.allocate(bytes);
}

void operator delete(void* block) noexcept {
    thread_cache.deallocate(block);
}

void operator delete(void* block, std::size_t bytes) noexcept {
    thread_cache.deallocate(block, bytes);
}
