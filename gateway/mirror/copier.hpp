#pragma once
// A mirror without its connection: what to ask next, and what to do with the answer. The journal
// brings news. A survey compares all streams, at first and from time to time, and finds what has no
// entry there: trims, empty streams, and all that happened before. Whatever then does not fit its
// copy is asked for by name. Nothing here needs to outlive the process. Blocking; one thread.

#include "mirror/local_store.hpp"
#include "mirror/status.hpp"

#include <deque>

namespace streamld::mirror {

class copier {
public:
    copier(
        local_store& here,
        status& shown,
        std::vector<std::string> patterns,
        std::chrono::milliseconds survey
    );

    // Both throw store::error; the next question then asks for the same again.
    [[nodiscard]] const question& next_question();
    void take(answer given);

    /// After a break, behind which upstream may be another.
    void begin_anew();

private:
    using clock = std::chrono::steady_clock;

    struct wish {
        store::offset_t lag = 0;
        bool is_doubted = false; // Nothing is added before the copy's last event was compared.
    };

    void add_cursors();
    void continue_survey(const answer& given);
    [[nodiscard]] bool was_asked_for(const store::stream_info& copy) const;
    [[nodiscard]] std::optional<plan> decide(const store::stream_info& copy, stream_news news);
    void refuse(const store::stream_info& copy, const store::stream_bounds& theirs, refusal why);
    void note_done(const planned_change& change);

    local_store& here_;
    status& shown_;
    const std::chrono::milliseconds survey_period_;
    question asked_;
    info_map asked_copies_; // Those with a cursor in the question, as they were then.
    std::map<std::string, wish> wishes_;
    std::string last_wish_; // They take turns.
    std::map<std::string, refusal> refused_;
    std::deque<list_place> survey_; // What is left of it.
    clock::time_point next_survey_;
};

} // namespace streamld::mirror
