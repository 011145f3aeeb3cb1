#pragma once
// What a mirror shows to others: its metrics, how current its copies are, and the way that its
// streams have come. Its own thread writes, any thread reads.

#include "hub/common/mirrored_streams.hpp"
#include "mirror/messages.hpp"

#include <atomic>
#include <mutex>

namespace streamld::mirror {

/// The state of the copy of the stream of --revocations.
enum class revocation_copy_state { pending, complete, denied, conflicting };

class status {
public:
    explicit status(std::vector<std::string> patterns, std::string revocation_stream = {});

    /// Takes upstream's hops. False: this mirror is among them, so its streams have no origin.
    bool follow(const hop_set& upstream);
    [[nodiscard]] hop_set hops() const;

    void set_state(const std::string& stream, copy_state state);
    /// For a stream that the patterns cover.
    [[nodiscard]] copy_state state_of(const std::string& stream) const;

    /// What a downstream mirror with these patterns is told.
    [[nodiscard]] progress progress_for(const std::vector<std::string>& patterns) const;

    /// As Prometheus text.
    [[nodiscard]] std::string metrics() const;

    std::atomic<bool> is_connected{false};
    std::atomic<bool> has_copied{false};   // The store's first copy is complete.
    std::atomic<bool> may_lack_news{true}; // Upstream may have events that it has not reported.
    std::atomic<bool> is_receiving{false}; // An answer with news is arriving or being stored.
    std::atomic<revocation_copy_state> revocations{revocation_copy_state::pending};
    std::atomic<std::uint64_t> lag{0};
    std::atomic<std::uint64_t> refused{0};
    std::atomic<std::uint64_t> events{0};
    std::atomic<std::uint64_t> gaps{0};
    std::atomic<std::uint64_t> failures{0};

private:
    const std::string id_;
    const std::vector<std::string> patterns_;
    const std::string revocation_stream_;
    mutable std::mutex mutex_; // Guards the following.
    hop_set hops_;
    std::map<std::string, copy_state> states_; // Only those that are not current.
};

} // namespace streamld::mirror
