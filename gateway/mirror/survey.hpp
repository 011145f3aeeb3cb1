#pragma once
// Compares all of a mirror's streams with upstream's, one range of names per question. The first
// pass lists every stream. Later passes compare digests, split the ranges that differ and list only
// small ones, so their traffic depends on what has changed. A pass continues after a failure.
// Blocking; the mirror's thread. Throws store::error.

#include "mirror/local_store.hpp"

#include <deque>

namespace streamld::mirror {

class survey {
public:
    survey(local_store& here, std::vector<std::string> patterns, std::chrono::milliseconds period);

    /// Requests a pass that starts as soon as the current one has ended. Returns its number.
    std::uint64_t request() noexcept {
        is_requested_ = true;
        return started_pass_ + 1;
    }

    /// Discards the current pass and requests a new one.
    void restart();

    /// Returns true if it has started a pass.
    bool start_if_due();

    /// Adds the next step to the question, or else the time until the next pass.
    void prepare(question& asked);

    /// Takes the answer to that question. Returns the local streams that upstream did not list.
    [[nodiscard]] std::vector<std::string> take(const question& asked, const answer& given);

    /// True until a pass that started after the last request has ended.
    [[nodiscard]] bool is_pending() const noexcept { return is_requested_ || is_requested_pass_; }

    /// True if a pass has ended since the last restart.
    [[nodiscard]] bool is_complete() const noexcept { return is_complete_; }

    /// True if this pass or a later one has ended since the last restart.
    [[nodiscard]] bool has_finished(std::uint64_t pass) const noexcept {
        return is_complete_ && finished_pass_ >= pass;
    }

    [[nodiscard]] bool is_first_pass() const noexcept { return is_first_pass_; }

private:
    using clock = std::chrono::steady_clock;

    struct step {
        name_range range;
        std::size_t compared_max = 0; // Local streams per digest. 0: the range is listed.
    };

    [[nodiscard]] bool is_copied(const std::string& stream) const;
    void prepare_comparison();
    void take_digest(const std::string& digest);
    [[nodiscard]] std::vector<std::string> take_list(const answer& given);
    void finish_step();

    local_store& here_;
    const std::vector<std::string> patterns_;
    const std::chrono::milliseconds period_;
    std::deque<step> steps_; // The rest of the current pass.
    clock::time_point next_pass_;
    std::uint64_t started_pass_ = 0;
    std::uint64_t finished_pass_ = 0;
    std::string local_digest_; // Of the range that is being compared.
    std::size_t local_streams_ = 0;
    // Maps local digests to upstream digests for ranges whose differences a pass has examined. Some
    // differences are permanent, for example if the mirror keeps fewer events than upstream.
    std::map<std::string, std::string> examined_, examined_in_last_pass_;
    bool is_requested_ = true;
    bool is_requested_pass_ = false;
    bool is_complete_ = false;
    bool is_first_pass_ = true;
};

} // namespace streamld::mirror
