#pragma once
// What the store has yet to tell the fanout. It keeps an engine's contract and no more: what names
// an epoch comes in commit order, however late; a bare hint comes in any order and any number of
// times; and where something was lost, look_at_all() follows in the end. A function that returns
// false found nothing to do.

#include "hub/live/fanout.hpp"
#include "simulation/trace.hpp"

#include <deque>
#include <string>
#include <vector>

namespace streamld::simulation {

using hint = store::store_observer::grown_stream;

struct own_append {
    store::append_request request;
    std::string epoch;
    offset_t first = 0;
};

class notices {
public:
    explicit notices(trace& seen) noexcept : trace_(seen) {}

    /// Appends that wait side by side are told as one commit.
    void add_append(own_append append);
    void add_hint(hint grown);
    void add_trim(const std::string& stream, offset_t horizon);
    void add_restore();
    void add_look_at_all();
    void admit_losses();

    bool tell_next(fanout& to);
    bool lose_next();
    bool delay_next();
    bool double_next();
    void clear();

private:
    enum class kind { committed, grown, trimmed, restored, look_at_all };

    struct notice {
        kind what;
        hint about; // Of a trim: the head stands for the horizon.
        std::vector<own_append> appends;
    };

    void repeat_next_as_hint(sight why);

    trace& trace_;
    std::deque<notice> waiting_;
    bool has_lost_ = false;
};

} // namespace streamld::simulation
