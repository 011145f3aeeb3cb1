#include "hub/pattern/journal_watch.hpp"

namespace streamld {

journal_watch::journal_watch(pattern_feeds& feeds, const std::string& prefix, wakeup& waiting)
    : feeds_(feeds), pattern_(name_pattern::under(prefix)),
      place_(feeds.watches_.insert(feeds.watches_.end(), &waiting)) {
    feeds_.follower_.follow(pattern_, {feeds_.shard_, false});
}

journal_watch::~journal_watch() {
    feeds_.follower_.forget(pattern_, {feeds_.shard_, false});
    feeds_.watches_.erase(place_);
}

} // namespace streamld
