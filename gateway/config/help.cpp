#include "config/help.hpp"

#include "base/ascii.hpp"
#include "config/table.hpp"

namespace streamld::app {

namespace {

/// For example "--max-payload SIZE (default: 1MiB) [reloadable]".
std::string synopsis_of(const setting& row) {
    std::string text = "--" + row.name;
    if (!row.is_flag) text += " " + row.value_name;
    if (!row.shown_default.empty()) text += " (default: " + row.shown_default + ")";
    if (row.is_list) text += " [repeatable]";
    if (row.is_reloadable) text += " [reloadable]";
    return text;
}

std::string indented_paragraph(std::string_view text) {
    constexpr std::size_t columns_max = 96;
    const std::string indent = "     ";
    std::string lines;
    std::string line = indent;
    while (!text.empty()) {
        const std::string_view word = take_until(text, ' ');
        if (line.size() + 1 + word.size() > columns_max) {
            lines += line + "\n";
            line = indent;
        }
        line.append(" ").append(word);
    }
    return lines + line + "\n";
}

} // namespace

std::string settings_help() {
    std::string text = "\nconfig file:\n  --config FILE\n";
    text += indented_paragraph(
        "Read settings from this file, which has one `name = value` line for each setting. "
        "`streamld check` prints settings in this format."
    );
    for (const setting_group& group : all_settings()) {
        text += "\n" + group.title + ":\n";
        for (const setting& row : group.settings)
            text += "  " + synopsis_of(row) + "\n" + indented_paragraph(row.help);
    }
    return text;
}

} // namespace streamld::app
