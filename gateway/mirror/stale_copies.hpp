#pragma once
// Decides which of a mirror's streams are stale, and tells the gateway's readers. A stream stays
// stale after the cause has ended, until a new survey has passed and the copy has reached the head
// that this survey found. The store keeps the result for restarts and for its other gateways.
// Blocking; the mirror's thread. Throws store::error.

#include "mirror/backlog.hpp"
#include "mirror/survey.hpp"

namespace streamld::mirror {

class stale_copies {
public:
    /// All streams of the patterns are stale until the first call of publish().
    stale_copies(
        local_store& store, backlog& open, survey& surveys, std::vector<std::string> patterns
    );

    /// Adopts the stored state if an earlier process or another gateway has written it.
    void load();

    /// Takes the streams that the upstream reports as stale, and the patterns that it denies.
    void take(const answer& given);

    /// The patterns whose first copy is incomplete. They cease to be stale without a further
    /// survey.
    void set_uncopied(const std::vector<std::string>& patterns);

    /// Makes all streams stale until they have caught up with the upstream.
    void hold_all();
    void release_if_caught_up();

    /// Passes changes on to readers and to the store. It takes constant time if there are none.
    void publish();

    [[nodiscard]] bool is_holding() const noexcept { return !held_.empty(); }

    [[nodiscard]] const std::string& reported_digest() const noexcept { return reported_digest_; }

private:
    void hold(const std::string& pattern);
    void replace(std::vector<std::string>& cause, std::vector<std::string> current);

    local_store& store_;
    backlog& backlog_;
    survey& survey_;
    const std::vector<std::string> patterns_;
    std::vector<std::string> uncopied_;
    std::vector<std::string> reported_, denied_, refused_; // Sorted names and patterns.
    std::string reported_digest_;
    std::set<std::string> held_;
    std::uint64_t awaited_pass_ = 0;
    std::optional<cursor_map> targets_; // The heads that the held streams have yet to reach.
    std::vector<std::string> saved_; // What this gateway last read from the store or wrote to it.
    bool has_changed_ = false;
};

} // namespace streamld::mirror
