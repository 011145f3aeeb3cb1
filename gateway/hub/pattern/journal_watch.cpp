#include "hub/pattern/journal_watch.hpp"

#include "hub/fanout.hpp"

namespace streamld {

journal_watch::journal_watch(pattern_feeds& feeds, const std::string& prefix, wakeup& waiting)
    : feeds_(feeds), pattern_(name_pattern::under(prefix)),
      place_(feeds.watches_.insert(feeds.watches_.end(), &waiting)) {
    feeds_.fanout_.follow_pattern(feeds_.hub_, pattern_);
}

journal_watch::~journal_watch() {
    feeds_.fanout_.forget_pattern(feeds_.hub_, pattern_);
    feeds_.watches_.erase(place_);
}

} // namespace streamld
