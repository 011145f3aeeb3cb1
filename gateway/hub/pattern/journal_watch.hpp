#pragma once
// Wakes a reader that reads the journal by itself: when streams with a prefix may have news, and at
// the drain. Unlike a feed it reads and keeps nothing. On the hub's thread.

#include "hub/pattern/pattern_feeds.hpp"

namespace streamld {

class journal_watch {
public:
    journal_watch(pattern_feeds& feeds, const std::string& prefix, wakeup& waiting);
    ~journal_watch();
    journal_watch(const journal_watch&) = delete;
    journal_watch& operator=(const journal_watch&) = delete;

private:
    pattern_feeds& feeds_;
    name_pattern pattern_;
    std::list<wakeup*>::iterator place_;
};

} // namespace streamld
