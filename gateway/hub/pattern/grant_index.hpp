#pragma once
// The subscribers of one feed that may read only some of its streams, indexed by their grants. An
// item therefore costs nothing for a subscriber that may not read it. Single thread.

#include "base/name_set.hpp"
#include "base/pattern_index.hpp"
#include "hub/pattern/journal_position.hpp"

namespace streamld {

class pattern_subscription;

class grant_index {
public:
    void add(const name_set& granted, pattern_subscription& reader);
    void remove(const name_set& granted, pattern_subscription& reader);

    /// Records the feed's next item, which directly follows the place `before`. An empty `stream`
    /// stands for all streams.
    void record(std::string_view stream, const journal_place& before, const journal_place& place);

    /// Tells the readers of the recorded items where those are, and returns these readers, some of
    /// them repeatedly.
    std::vector<pattern_subscription*> announce();

private:
    struct audience {
        std::vector<pattern_subscription*> readers;
        std::optional<std::size_t> match_index;
    };

    struct match {
        audience* readable_by;
        journal_place before_first;
        journal_place last = {};
    };

    std::map<std::string, audience, std::less<>> audiences_; // By granted name or pattern.
    pattern_index<audience*> wildcards_;
    std::vector<match> matches_; // In the order of their first items.
};

} // namespace streamld
