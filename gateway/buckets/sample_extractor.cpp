#include "buckets/sample_extractor.hpp"

#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/moment.hpp"
#include "base/units.hpp"
#include "store/common/attributed.hpp"
#include "store/common/json_text.hpp"

namespace streamld {

namespace {

/// The payload if it is JSON, also under another content type, and otherwise an empty string.
std::string_view json_payload_of(const store::event_view& stored) {
    if (stored.is_checked && stored.content_type == store::default_content_type)
        return stored.payload;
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
    return parse_number(json.starts_with('"') ? json.substr(1, json.size() - 2) : json);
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

sample_extractor::sample_extractor(const sample_selection& selection) : selection_(selection) {
    for (const std::string& field : selection.fields)
        fields_.push_back(pointers_.add(field));
    for (const std::string& label : selection.labels)
        labels_.push_back(label == "stream" || label == "key" ? 0 : pointers_.add(label));
    if (!selection.time_field) return;
    const std::string_view time = *selection.time_field;
    time_ = pointers_.add(time);
    // Only the field's name can tell a year from a small number of seconds.
    is_time_a_year_ = equals_ignoring_case(time.substr(time.rfind('/') + 1), "year");
}

bool sample_extractor::extract(
    const time_period& period,
    std::string_view stream,
    const store::event_view& event,
    event_samples& found
) {
    if (event.content_type == store::tombstone_content_type) return false;
    pointers_.find(json_payload_of(event));
    found.time_ms = time_ms_of(event);
    if (found.time_ms && !period.contains(*found.time_ms, *found.time_ms)) return false;
    found.values.clear();
    if (fields_.empty()) found.values.push_back({0, 1});
    for (std::size_t field = 0; field < fields_.size(); ++field) {
        const std::string_view value = pointers_.value(fields_[field]);
        if (is_json_scalar(value)) found.values.push_back({field, numeric_value_of(value)});
    }
    if (found.values.empty()) return false;
    write_labels(found.labels, stream, event.key);
    return true;
}

std::optional<std::int64_t> sample_extractor::time_ms_of(const store::event_view& event) const {
    if (!selection_.time_field) return event.created_at_ms();
    const std::string_view json = pointers_.value(time_);
    if (is_time_a_year_)
        if (const auto year = numeric_value_of(json))
            return parse_time(json_number(*year) + "-01-01");
    const auto text = string_value(json);
    return parse_time(text ? *text : json);
}

void sample_extractor::write_labels(std::string& out, std::string_view stream, std::string_view key)
    const {
    out.clear();
    json_object labels(out);
    for (std::size_t i = 0; i < labels_.size(); ++i) {
        const std::string_view name = selection_.labels[i];
        if (name == "stream")
            labels.text(name, stream);
        else if (name != "key")
            add_label(labels, name, pointers_.value(labels_[i]));
        else if (key.empty())
            labels.raw(name, "null");
        else
            labels.text(name, key);
    }
    labels.close();
}

} // namespace streamld
