#include "delivery/bucket_sink.hpp"

#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/moment.hpp"
#include "encoding/json_members.hpp"
#include "hub/pattern/feed_block.hpp"
#include "store/attributed.hpp"
#include "store/common/json_text.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>

namespace streamld {

namespace {

/// The payload if it is JSON, also under another content type, and otherwise an empty string.
std::string_view json_payload_of(const store::event_view& stored) {
    const store::event_view event = store::as_published(stored);
    const bool is_json = event.content_type.empty() || store::is_json_type(event.content_type);
    const bool is_valid =
        (is_json && event.is_checked) || store::check_json(event.payload, store::json_depth_max);
    return is_valid ? event.payload : std::string_view();
}

bool is_json_scalar(std::string_view json) noexcept {
    return !json.empty() && json[0] != '{' && json[0] != '[';
}

/// Captures and shell scripts publish numbers as strings, so such a string counts as its number.
std::optional<double> numeric_value_of(std::string_view json) noexcept {
    if (json.starts_with('"')) json = json.substr(1, json.size() - 2);
    double value = 0;
    const auto [end, error] = std::from_chars(json.begin(), json.end(), value);
    if (error != std::errc() || end != json.end() || !std::isfinite(value)) return std::nullopt;
    return value;
}

/// Data sets also write 2026/01/31, or only a month.
std::optional<std::int64_t> parse_payload_date(std::string text) {
    std::ranges::replace(text, '/', '-');
    if (text.size() == std::string_view("2026-01").size()) text += "-01";
    return parse_date_time(text);
}

std::optional<std::int64_t> time_ms_of(std::string_view payload, std::string_view pointer) {
    constexpr double seconds_max = 1e11; // As milliseconds, this is in 1973.
    constexpr double year_0_ms = -62'167'219'200'000;
    constexpr double year_10000_ms = 253'402'300'800'000;
    const std::string_view json = value_at_pointer(payload, pointer);
    const auto number = numeric_value_of(json);
    if (!number) return parse_payload_date(string_value(json).value_or(""));
    // Only the field's name can tell a year from a small number of seconds.
    if (equals_ignoring_case(pointer.substr(pointer.rfind('/') + 1), "year"))
        return parse_date_time(json_number(*number) + "-01-01");
    const double time_ms = std::abs(*number) < seconds_max ? *number * 1000 : *number;
    if (time_ms < year_0_ms || time_ms >= year_10000_ms) return std::nullopt;
    return static_cast<std::int64_t>(std::floor(time_ms + 0.5));
}

/// Equal values get equal text. An integer keeps its digits, because it may be a long ID.
void add_label(json_object& labels, std::string_view name, std::string_view json) {
    if (const auto text = string_value(json))
        labels.text(name, *text);
    else if (const auto number = numeric_value_of(json);
             number && json.find_first_of(".eE") != std::string_view::npos)
        labels.raw(name, json_number(*number));
    else
        labels.raw(name, is_json_scalar(json) ? json : "null");
}

} // namespace

void bucket_sink::frames(const frame_slice& slice) {
    for (std::size_t i = slice.from; i < slice.to; ++i)
        add(slice.block->stream(), slice.block->event(i));
    yield();
}

std::size_t bucket_sink::items(const feed_block_ptr& block, std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to; ++i) {
        const feed_item& item = block->items()[i];
        if (item.kind == item_kind::event) add(item.stream, decode_stored(block->bytes(i, i + 1)));
        result_.omitted.add(item.omitted);
    }
    yield();
    return to;
}

void bucket_sink::add(std::string_view stream, const store::event_view& event) {
    if (event.content_type == store::tombstone_content_type) return;
    const std::string_view json = json_payload_of(event);
    const auto time_ms =
        query_.time_field ? time_ms_of(json, *query_.time_field) : event.created_at_ms();
    if (time_ms && (*time_ms < query_.since_ms || *time_ms >= query_.until_ms)) return;
    std::optional<std::size_t> first_series;
    for (std::size_t i = 0; i < query_.series_per_group(); ++i) {
        const auto value = query_.fields.empty() ? "1" : value_at_pointer(json, query_.fields[i]);
        if (!is_json_scalar(value)) continue;
        if (!time_ms) {
            ++result_.untimed_events;
            return;
        }
        if (!first_series) first_series = find_group(stream, event.key, json);
        if (!first_series) return result_.omitted.add_if(true, store::omission::series_omitted);
        result_.table.add(*first_series + i, {*time_ms, numeric_value_of(value)});
    }
}

/// Adds the group if it is new and within the limits.
std::optional<std::size_t>
bucket_sink::find_group(std::string_view stream, std::string_view key, std::string_view json) {
    constexpr std::size_t labels_bytes_max = 4096;
    labels_.clear();
    json_object labels(labels_);
    for (const std::string& name : query_.labels) {
        if (name == "stream")
            labels.text(name, stream);
        else if (name != "key")
            add_label(labels, name, value_at_pointer(json, name));
        else if (key.empty())
            labels.raw(name, "null");
        else
            labels.text(name, key);
    }
    labels.close();
    auto& groups = result_.groups;
    if (const auto found = groups.find(labels_); found != groups.end()) return found->second;
    if (groups.size() == query_.groups_max || labels_.size() > labels_bytes_max)
        return std::nullopt;
    return groups.emplace(labels_, groups.size() * query_.series_per_group()).first->second;
}

/// Cached blocks arrive without any wait, so the sink pauses the read after each one.
void bucket_sink::yield() {
    if (std::exchange(pace_->is_yielding, true)) return;
    boost::asio::post(loop_, [state = pace_] {
        state->is_yielding = false;
        if (state->reader != nullptr) state->reader->notify();
    });
}

} // namespace streamld
