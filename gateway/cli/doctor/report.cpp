#include "cli/doctor/report.hpp"

#include "base/json_string.hpp"
#include "base/printable.hpp"

#include <boost/algorithm/string/replace.hpp>

namespace streamld::app::doctor {

namespace {

struct verdict_words {
    std::string_view name;
    std::string_view colour; // Of a terminal.
};

verdict_words words_of(verdict is) {
    switch (is) {
    case verdict::good:
        return {"ok", "\x1b[32m"};
    case verdict::remark:
        return {"note", "\x1b[33m"};
    case verdict::fault:
        break;
    }
    return {"fault", "\x1b[31m"};
}

std::string text_of(const cure& one) {
    std::string lines = "\n" + printable(one.lines, layout_characters);
    boost::replace_all(lines, "\n", "\n            ");
    return "        " + std::string{one.program} + ", " + std::string{one.place} + ":" + lines +
           "\n";
}

std::string json_of(const std::vector<cure>& cures) {
    std::string all = "[";
    for (const cure& one : cures) {
        if (all.size() > 1) all += ',';
        json_object(all)
            .text("program", one.program)
            .text("place", one.place)
            .text("lines", one.lines)
            .close();
    }
    return all + "]";
}

} // namespace

std::string text_report(std::span<const finding> findings, bool has_colours) {
    std::string report;
    for (const finding& one : findings) {
        const verdict_words words = words_of(one.is);
        if (has_colours) report += words.colour;
        report += words.name;
        if (has_colours) report += "\x1b[0m";
        report.append(8 - words.name.size(), ' ').append(printable(one.text)).append("\n");
        for (const cure& mends : one.cures)
            report += text_of(mends);
    }
    return report;
}

std::string
json_report(std::string_view url, std::string_view proxy, std::span<const finding> findings) {
    std::string all = "[";
    for (const finding& one : findings) {
        if (all.size() > 1) all += ',';
        json_object member(all);
        member.text("check", one.check)
            .text("verdict", words_of(one.is).name)
            .text("text", one.text);
        if (!one.cures.empty()) member.raw("cures", json_of(one.cures));
        member.close();
    }
    all += ']';
    std::string report;
    json_object whole(report);
    whole.text("url", url);
    if (!proxy.empty()) whole.text("proxy", proxy);
    whole.raw("findings", all).close();
    return report + "\n";
}

} // namespace streamld::app::doctor
