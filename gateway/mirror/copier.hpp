#pragma once
// A mirror without its connection: what to ask next, and what to do with the answer. The journal
// brings news. A survey compares all streams, at first and from time to time, and finds what has no
// entry there: trims, empty streams, new epochs, and all that happened before. A stream that then
// does not match its copy is requested by name. Blocking; one thread.

#include "mirror/first_copy.hpp"
#include "mirror/revocation_copy.hpp"
#include "mirror/stale_copies.hpp"
#include "mirror/survey.hpp"

namespace streamld::mirror {

class copier {
public:
    copier(
        local_store& here,
        status& shown,
        std::vector<std::string> patterns,
        std::chrono::milliseconds survey_period,
        const std::string& revocation_stream // Empty without --revocations.
    );

    /// Reads from the store which streams are stale, if that may have changed. Throws store::error.
    void load();

    // Both throw store::error; the next question then asks for the same again.
    [[nodiscard]] const question& next_question();
    void take(answer given);

    /// Called after every failure, because upstream may have been replaced meanwhile. `was_cut`:
    /// upstream was answering a moment ago, so copies that were just compared are still trusted.
    void resume(bool was_cut);

    /// Makes all streams stale until the mirror has caught up again.
    void mark_all_stale() { stale_.hold_all(); }

    /// Requests smaller answers, because the last one did not arrive. They grow back by themselves.
    void ask_for_less() noexcept;

    [[nodiscard]] bool has_surveyed() const noexcept { return !survey_.is_first_pass(); }

private:
    void publish_state();
    void add_cursors();
    bool store_streams(const std::vector<std::string>& names, answer& given);
    [[nodiscard]] bool was_asked_for(const store::stream_info& copy) const;
    [[nodiscard]] held_stream describe(const store::stream_info& copy, const answer& given);
    [[nodiscard]] std::optional<plan> decide(const store::stream_info& copy, answer& given);
    void mark_as_copy(const store::stream_info& copy, const answer& given, plan& next);
    void doubt(const store::stream_info& copy, const store::stream_bounds& theirs);
    void refuse(const store::stream_info& copy, const answer& given, refusal why);
    void note_done(const planned_change& change, const store::stream_bounds& theirs);
    void note_progress(const answer& given);

    local_store& here_;
    status& shown_;
    backlog backlog_;
    survey survey_;
    first_copy first_copy_;
    stale_copies stale_;
    std::optional<revocation_copy> revocations_;
    std::map<std::string, kept_load> loads_;
    question asked_;
    info_map asked_copies_;    // Those with a cursor in the question, as they were then.
    bool is_resuming_ = false; // No answer was stored since the last failure.
};

} // namespace streamld::mirror
