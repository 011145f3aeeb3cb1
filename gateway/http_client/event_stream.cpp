#include "http_client/event_stream.hpp"

#include <algorithm>

namespace streamld::http_client {

void event_stream::add(std::string_view bytes) {
    while (!bytes.empty()) {
        const std::size_t end = bytes.find('\n');
        rest_ += bytes.substr(0, end);
        if (end == std::string_view::npos) return;
        bytes.remove_prefix(end + 1);
        if (rest_.ends_with('\r')) rest_.pop_back();
        add_line(rest_);
        rest_.clear();
    }
}

void event_stream::add_line(std::string_view line) {
    if (line.empty()) {
        if (has_data_) take_(next_);
        next_.name = "message";
        next_.data.clear();
        has_data_ = false;
        return;
    }
    const std::size_t colon = std::min(line.find(':'), line.size());
    const std::string_view field = line.substr(0, colon);
    std::string_view value = line.substr(std::min(colon + 1, line.size()));
    if (value.starts_with(' ')) value.remove_prefix(1);
    if (field == "event") next_.name = value;
    if (field == "id") next_.id = value;
    if (field == "data") {
        if (has_data_) next_.data += '\n';
        next_.data += value;
        has_data_ = true;
    }
}

} // namespace streamld::http_client
