#include "store/postgres/watch/known_heads.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::postgres {

std::pair<known_heads::known&, bool> known_heads::at(const std::string& stream) {
    const auto [place, is_new] = recent_.try_emplace(stream);
    if (is_new && !older_.empty()) {
        const auto before = older_.find(stream);
        if (before != older_.end()) place->second = before->second;
    }
    return {place->second, is_new};
}

bool known_heads::add_own(const std::string& stream, offset_t first, offset_t last) {
    known& found = at(stream).first;
    const bool is_next = first > found.own;
    found.own = last;
    found.head = std::max(found.head, last);
    return is_next;
}

bool known_heads::add(const std::string& stream, offset_t head, bool is_closed) {
    const auto [found, is_new] = at(stream);
    const bool is_news = is_new || head > found.head || (is_closed && head > found.end);
    found.head = std::max(found.head, head);
    if (is_closed) found.end = std::max(found.end, head);
    return is_news;
}

bool known_heads::add_deletion(const std::string& stream, offset_t head, std::int64_t id) {
    known& found = at(stream).first;
    if (id <= found.deleted_id) return false;
    found.deleted_id = id;
    found.head = head; // Lower than before if a mirror has rewound its copy.
    found.end = -1;
    return true;
}

void known_heads::age() {
    older_ = std::exchange(recent_, {});
}

} // namespace streamld::store::postgres
