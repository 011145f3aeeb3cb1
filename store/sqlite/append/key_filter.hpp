#pragma once
// A Bloom filter of the idempotency keys of one stream. Almost every key is new, and a lookup in
// the table reads a page. With 1,000 keys, the filter avoids 97% of those lookups. The writer
// keeps a filter of 1 KiB for each short stream that often uses such keys. One thread.

#include <bitset>
#include <cstdint>

namespace streamld::store::sqlite {

class key_filter {
public:
    /// With more keys than this, the filter rejects too few to be worth loading.
    static constexpr std::int64_t useful_keys_max = 4096;

    void add(std::size_t hash) noexcept {
        for (int probe = 0; probe < probes; ++probe, hash /= bit_count)
            bits_[hash % bit_count] = true;
    }

    /// Never returns false for a hash that was added.
    [[nodiscard]] bool may_contain(std::size_t hash) const noexcept {
        for (int probe = 0; probe < probes; ++probe, hash /= bit_count)
            if (!bits_[hash % bit_count]) return false;
        return true;
    }

private:
    static constexpr std::size_t bit_count = 8192;
    static constexpr int probes = 3;

    std::bitset<bit_count> bits_;
};

} // namespace streamld::store::sqlite
