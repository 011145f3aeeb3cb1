#include "store/sqlite/append/staged_copies.hpp"

namespace streamld::store::sqlite {

namespace {

/// The texts of an event, in the order in which they are stored.
template <class Event, class Key>
auto texts_of_staged(Event& event, Key& key) noexcept {
    return std::array{
        &event.payload, &event.content_type, &event.key, &key.token, &key.fingerprint};
}

} // namespace

void staged_copies::add(const event_view& event, const publish_key& key) {
    record copy{event.created_at, key.first, {}, event.millisecond, event.is_snapshot};
    std::size_t at = 0;
    for (const std::string_view* text : texts_of_staged(event, key)) {
        copy.text_sizes[at++] = static_cast<std::uint32_t>(text->size());
        if (!text->empty()) texts_.insert(texts_.end(), text->begin(), text->end());
    }
    records_.push_back(copy);
}

void staged_copies::insert_into(event_inserter& inserter, const stream_row& stream) const {
    const char* next_text = texts_.data();
    event_view event{.offset = stream.merged_head()};
    publish_key key;
    for (const record& copy : records_) {
        ++event.offset;
        event.created_at = copy.created_at;
        event.millisecond = copy.millisecond;
        event.is_snapshot = copy.is_snapshot;
        key.first = copy.first;
        std::size_t at = 0;
        for (std::string_view* text : texts_of_staged(event, key)) {
            *text = {next_text, copy.text_sizes[at++]};
            next_text += text->size();
        }
        inserter.add(stream, event, key);
    }
}

} // namespace streamld::store::sqlite
