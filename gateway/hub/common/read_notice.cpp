#include "hub/common/read_notice.hpp"

#include <array>

namespace streamld {

std::string search_cursor::text() const {
    return std::to_string(count) + '-' + std::to_string(through);
}

std::string read_notice::join(std::string_view separator) const {
    // In the order of store::omission.
    constexpr std::array names{
        "trimmed",
        "compacted",
        "rows-lost",
        "snapshot-trimmed",
        "search-stopped",
        "series-omitted",
        "untimed",
        "stale"};
    static_assert(names.size() == static_cast<std::size_t>(omission::stale) + 1);
    std::string text;
    for (std::size_t i = 0; i < names.size(); ++i)
        if (has(static_cast<omission>(i)))
            text.append(text.empty() ? "" : separator).append(names.at(i));
    return text;
}

void read_notice::add_fields(json_object& object) const {
    if (empty()) return;
    object.raw("incomplete", R"([")" + join(R"(",")") + R"("])");
    if (search) object.text("search", search->text());
    if (has(omission::snapshot_trimmed)) object.boolean("snapshotTrimmed", true);
}

} // namespace streamld
