#include "hub/journal_watch.hpp"

#include "hub/fanout.hpp"

namespace streamld {

journal_watch::journal_watch(pattern_feeds& feeds, std::string prefix, wakeup& waiting)
    : feeds_(feeds), prefix_(std::move(prefix)),
      place_(feeds.watches_.insert(feeds.watches_.end(), &waiting)) {
    feeds_.fanout_.follow_prefix(feeds_.hub_, prefix_);
}

journal_watch::~journal_watch() {
    feeds_.fanout_.forget_prefix(feeds_.hub_, prefix_);
    feeds_.watches_.erase(place_);
}

} // namespace streamld
