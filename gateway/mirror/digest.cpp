#include "mirror/digest.hpp"

namespace streamld::mirror {

namespace {

std::string short_hex(store::sha256& sum) {
    return store::to_hex(sum.finish().substr(0, 12));
}

} // namespace

// Names contain no control characters, so the separators are unambiguous.
range_digest::range_digest(const name_range& range) {
    sum_.add(range.prefix + '\t' + range.after + '\t' + range.through + '\n');
}

void range_digest::add(const store::stream_info& info) {
    const store::stream_bounds& bounds = info.bounds;
    std::string line = info.stream + '\t' + bounds.epoch;
    for (const std::int64_t number : {bounds.head, bounds.horizon, info.last_event_at.value_or(-1)})
        line.append("\t").append(std::to_string(number));
    if (bounds.floor() < bounds.horizon)
        line +=
            '\t' + std::to_string(bounds.floor()) + '\t' + std::to_string(bounds.purged_through);
    sum_.add(line.append(bounds.is_closed ? "\tclosed\n" : "\n"));
}

std::string range_digest::finish() {
    return short_hex(sum_);
}

std::string store_id(const std::string& secret) {
    if (secret.empty()) return {};
    store::sha256 sum;
    sum.add("store id for mirrors\n" + secret);
    return short_hex(sum);
}

std::string stale_digest(const std::vector<std::string>& patterns) {
    if (patterns.empty()) return {};
    store::sha256 sum;
    for (const std::string& pattern : patterns)
        sum.add(pattern + '\n');
    return short_hex(sum);
}

} // namespace streamld::mirror
