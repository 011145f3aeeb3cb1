#pragma once
// A cache of freed memory blocks in front of malloc().
//
// The requests of a commit group free their buffers and coroutine frames together, and the next
// group needs the same sizes again. glibc caches only seven blocks per size, and none above 1 KiB.
// All blocks still come from malloc(), so its statistics and malloc_trim() keep working.

#include <array>
#include <cstddef>
#include <cstdlib>
#include <malloc.h>
#include <new>
#include <utility>

namespace streamld {

/// A thread can have one cache, which must be `thread_local`. Any cache can free any block.
class block_cache {
public:
    static constexpr std::size_t cached_bytes_max = std::size_t{1} << 20;

    /// Throws std::bad_alloc.
    void* allocate(std::size_t bytes) {
        if (bytes > bytes_of_class(size_classes - 1)) return allocate_new(bytes);
        const std::size_t size_class = class_for(bytes);
        free_block*& first = free_lists_[size_class];
        if (first == nullptr) return allocate_new(bytes_of_class(size_class));
        room_ += steps_of_class(size_class);
        return std::exchange(first, first->next);
    }

    void deallocate(void* block) noexcept {
        // For a null pointer, the subtraction wraps around.
        keep(block, (::malloc_usable_size(block) - smallest_block) / size_step);
    }

    /// A faster form for callers that know the size that they passed to allocate().
    void deallocate(void* block, std::size_t bytes) noexcept {
        if (block != nullptr) keep(block, class_for(bytes));
    }

private:
    // From 24 bytes on, these are glibc's own block sizes, so rounding up to them wastes nothing.
    static constexpr std::size_t smallest_block = 8;
    static constexpr std::size_t size_step = 16;
    static constexpr std::size_t size_classes = 256;

    static constexpr std::size_t bytes_of_class(std::size_t size_class) noexcept {
        return smallest_block + size_class * size_step;
    }

    static constexpr std::size_t class_for(std::size_t bytes) noexcept {
        return (bytes + size_step - 1 - smallest_block) / size_step;
    }

    /// An upper bound on the memory that a block occupies, in units of size_step.
    static constexpr std::size_t steps_of_class(std::size_t size_class) noexcept {
        return size_class + 2;
    }

    [[gnu::noinline]] static void* allocate_new(std::size_t bytes) {
        void* const block = std::malloc(bytes);
        if (block == nullptr) throw std::bad_alloc();
        return block;
    }

    struct free_block {
        free_block* next;
    };

    /// Other destructors can free memory after this one, so the cache itself has no destructor.
    struct thread_exit {
        block_cache& cache;

        ~thread_exit() {
            cache.clear();
            cache.room_ = 0;
            cache.is_closed_ = true;
        }
    };

    void keep(void* block, std::size_t size_class) noexcept {
        if (size_class >= size_classes) return std::free(block);
        if (room_ < steps_of_class(size_class)) return make_room_and_keep(block, size_class);
        room_ -= steps_of_class(size_class);
        free_lists_[size_class] = new (block) free_block{free_lists_[size_class]};
    }

    /// A full cache is emptied, so that sizes that are no longer in use do not occupy it.
    [[gnu::noinline]] void make_room_and_keep(void* block, std::size_t size_class) noexcept {
        if (is_closed_) return std::free(block);
        thread_local const thread_exit at_exit{*this};
        clear();
        room_ = cached_bytes_max / size_step;
        keep(block, size_class);
    }

    void clear() noexcept {
        for (free_block*& first : free_lists_)
            while (first != nullptr)
                std::free(std::exchange(first, first->next));
    }

    std::array<free_block*, size_classes> free_lists_{};
    std::size_t room_ = 0; // In units of size_step.
    bool is_closed_ = false;
};

} // namespace streamld
