#include "hub/pattern/journal_position.hpp"

#include "base/base64.hpp"
#include "base/json_string.hpp"

#include <algorithm>
#include <charconv>

namespace streamld {

namespace {

/// Takes the mark and the number behind it from the text, if both are there.
bool take_marked_number(std::string_view& text, char mark, std::int64_t& number) {
    if (!text.starts_with(mark) || text.substr(1).starts_with('-')) return false;
    const auto [end, fault] = std::from_chars(text.data() + 1, text.data() + text.size(), number);
    if (fault != std::errc{} || number > store::offset_max) return false;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return true;
}

std::int64_t newest_entry(const journal_position& position) {
    return std::max(position.place.entry, position.began);
}

bool is_imported(const journal_position& position, const store::journal_origins& origins) {
    return !origins.empty() && newest_entry(position) <= origins.back().through;
}

} // namespace

void adopt_position(journal_position& position, const journal_position& head) {
    if (store::has_position(head.origins, position.epoch, newest_entry(position)))
        position.epoch = head.epoch;
    position.origins.clear();
    if (position.epoch == head.epoch && is_imported(position, head.origins))
        position.origins = {head.origins.back()};
}

std::string position_text(const journal_position& position) {
    std::string text =
        is_imported(position, position.origins) ? position.origins.back().epoch : position.epoch;
    append_integer(text += '-', position.place.entry);
    if (position.place.is_inside_entry()) append_integer(text += '.', position.place.sequence);
    const bool has_since = position.since > 0 && position.place < journal_place{position.began};
    if (position.began > position.place.entry || has_since)
        append_integer(text += '~', position.began);
    if (has_since) append_integer(text += '_', position.since);
    if (position.allows_lost_rows && position.place.table_stream) text += "~0";
    if (const auto& stream = position.place.table_stream) append_base64url(text += "~~", *stream);
    return text;
}

std::optional<journal_position> parse_position(std::string_view text) {
    constexpr std::size_t epoch_digits = 16;
    journal_position position;
    if (text == "0") return position;
    if (text.find_first_not_of("0123456789abcdef") != epoch_digits) return std::nullopt;
    position.epoch = text.substr(0, epoch_digits);
    text.remove_prefix(epoch_digits);
    if (!take_marked_number(text, '-', position.place.entry)) return std::nullopt;
    if (position.place.entry > 0 || text.find("~~") != std::string_view::npos)
        take_marked_number(text, '.', position.place.sequence);
    position.allows_lost_rows = text.starts_with("~0~~");
    if (take_marked_number(text, '~', position.began))
        take_marked_number(text, '_', position.since);
    if (text.empty()) return position;
    const auto stream = text.starts_with("~~") ? decode_base64url(text.substr(2)) : std::nullopt;
    if (!stream ||
        (stream->empty() ? position.place.is_inside_entry() : !store::is_valid_name(*stream)))
        return std::nullopt;
    position.place.table_stream = stream;
    return position;
}

std::optional<journal_place>
resolve_position(const store::journal_page& journal, std::string_view text) {
    auto position = parse_position(text);
    if (!position) return std::nullopt;
    if (position->epoch.empty()) return position->place;
    journal_position current;
    current.epoch = journal.epoch;
    current.origins = store::origins_of(journal);
    adopt_position(*position, current);
    if (position->epoch != journal.epoch || position->place.entry > journal.head)
        return std::nullopt;
    return position->place;
}

} // namespace streamld
