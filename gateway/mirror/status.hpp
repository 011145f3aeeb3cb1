#pragma once
// What a mirror shows to others: its metrics, and the way that its streams have come. Its own
// thread writes, any thread reads.

#include "mirror/messages.hpp"

#include <atomic>
#include <mutex>

namespace streamld::mirror {

class status {
public:
    explicit status(std::vector<std::string> patterns);

    /// Takes upstream's hops. False: this mirror is among them, so its streams have no origin.
    bool follow(const hop_set& upstream);
    [[nodiscard]] hop_set hops() const;

    /// As Prometheus text.
    [[nodiscard]] std::string metrics() const;

    std::atomic<bool> is_connected{false};
    std::atomic<std::uint64_t> lag{0};
    std::atomic<std::uint64_t> refused{0};
    std::atomic<std::uint64_t> events{0};
    std::atomic<std::uint64_t> gaps{0};
    std::atomic<std::uint64_t> failures{0};

private:
    const std::string id_;
    const std::vector<std::string> patterns_;
    mutable std::mutex mutex_; // Guards the hops.
    hop_set hops_;
};

} // namespace streamld::mirror
