#include "schemas/checker/pattern.hpp"

#include "schemas/checker/values.hpp"

#include <algorithm>
#include <re2/re2.h>
#include <stdexcept>

namespace streamld::schemas {

namespace {

constexpr std::size_t pattern_bytes_max = 4096;
constexpr std::size_t lookaheads_max = 8;

/// Takes an escape from the front. `is_in_class`: between brackets.
std::string take_escape(std::string_view& rest, bool is_in_class) {
    const auto take = [&rest](std::size_t count) {
        const std::string taken(rest.substr(0, count));
        rest.remove_prefix(taken.size());
        return taken;
    };
    const std::string spaces = R"(\s\v\p{Z}\x{FEFF})";
    std::string escape = take(2);
    if (escape == "\\u") return rest.starts_with('{') ? "\\x" : "\\x{" + take(4) + '}';
    if (escape == "\\s") return is_in_class ? spaces : '[' + spaces + ']';
    if (escape == "\\S" && !is_in_class) return "[^" + spaces + ']';
    return escape;
}

/// In RE2's words, cut into what is at the top level: a group or a class is one piece.
std::vector<std::string> pieces_of(std::string_view rest) {
    std::vector<std::string> pieces;
    int depth = 0;
    bool is_in_class = false;
    while (!rest.empty()) {
        if (depth == 0 && !is_in_class) pieces.emplace_back();
        std::string& piece = pieces.back();
        const char c = rest.front();
        if (c == '\\') {
            piece += take_escape(rest, is_in_class);
            continue;
        }
        rest.remove_prefix(1);
        if (is_in_class) {
            if (c == '[') piece += '\\';
            if (c == ']' && piece.ends_with("[^") && !piece.ends_with("\\[^")) piece += "\\P{Any}";
            is_in_class = c != ']';
        } else {
            const bool is_name = c == '<' && piece.ends_with("(?") && !piece.ends_with("\\(?");
            if (is_name && !rest.starts_with('=') && !rest.starts_with('!')) piece += 'P';
            is_in_class = c == '[';
            depth += (c == '(') - (c == ')');
        }
        piece += c == nul_stand_in ? '\0' : c;
    }
    return pieces;
}

/// Its size if each character were one byte. A class such as \p{L} has a thousand instructions for
/// the forms of UTF-8, of which a character meets only a few.
std::size_t width_of(const RE2& expression) {
    static const RE2 wide(R"(\\[pP]\{\w+\}|\\x\{0*[1-9a-fA-F]\w{2,}\})");
    std::string source = expression.pattern();
    RE2::GlobalReplace(&source, wide, R"(\\xff)");
    RE2::Options options = expression.options();
    options.set_encoding(RE2::Options::EncodingLatin1);
    const RE2 narrow(source, options);
    return static_cast<std::size_t>((narrow.ok() ? narrow : expression).ProgramSize());
}

} // namespace

struct pattern::condition {
    condition(const std::string& source, const RE2::Options& options, bool wanted)
        : expression(source, options), is_wanted(wanted) {}

    RE2 expression;
    bool is_wanted;
};

// RE2 cannot look ahead. Right behind ^, where zod and pydantic do, that is a match of its own.
pattern::pattern(std::string_view source) {
    if (source.size() > pattern_bytes_max)
        throw std::runtime_error("a pattern is at most 4096 bytes");
    const auto pieces = pieces_of(source);
    const bool has_choice = std::ranges::count(pieces, "|") > 0;
    std::string rest;
    for (const std::string& piece : pieces) {
        const bool looks_ahead = piece.starts_with("(?=") || piece.starts_with("(?!");
        if (looks_ahead && rest == "^" && !has_choice && conditions_.size() < lookaheads_max)
            add("^(?:" + piece.substr(3), piece[2] == '=');
        else
            rest += piece;
    }
    add(rest, true);
}

void pattern::add(const std::string& expression, bool is_wanted) {
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(1 << 20);
    options.set_never_capture(true);
    const auto& made =
        conditions_.emplace_back(std::make_shared<condition>(expression, options, is_wanted))
            ->expression;
    if (!made.ok())
        throw std::runtime_error(
            shown(made.error().c_str()) + "; here a pattern has no back-reference, no count above "
                                          "1000, and looks ahead only right behind its ^"
        );
    size_ += static_cast<std::size_t>(made.ProgramSize());
    width_ += width_of(made);
}

bool pattern::is_found_in(std::string_view text, walk& way) const {
    way.spend(1 + text.size() * (8 + width_) / 128);
    std::string plain(text);
    std::ranges::replace(plain, nul_stand_in, '\0');
    return std::ranges::all_of(conditions_, [&plain](const auto& each) {
        return RE2::PartialMatch(plain, each->expression) == each->is_wanted;
    });
}

std::string pattern_of_format(std::string_view name) {
    const std::string by_four = "(0[48]|[2468][048]|[13579][26])";
    const std::string leap_day = R"((\d\d)" + by_four + "|(00|" + by_four + ")00)-02-29";
    const std::string date =
        R"((\d{4}-((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30))"
        "|(0[13578]|1[02])-31)|" +
        leap_day + ')';
    const std::string minute = R"(([01]\d|2[0-3]):[0-5]\d)";
    // The zone may be absent, as in what pydantic writes under these formats.
    const std::string time = minute + R"(:([0-5]\d|60)(\.\d+)?([Zz]|[+-])" + minute + ")?";
    const std::string octet = R"((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d))";
    if (name == "date") return '^' + date + '$';
    if (name == "time") return '^' + time + '$';
    if (name == "date-time") return '^' + date + "[Tt ]" + time + '$';
    if (name == "uuid") return R"(^[\da-fA-F]{8}(-[\da-fA-F]{4}){3}-[\da-fA-F]{12}$)";
    if (name == "ipv4") return "^(" + octet + R"(\.){3})" + octet + '$';
    if (name == "email") return R"(^(".*"|[^\s@]+)@[^\s@]+$)";
    if (name == "uri") return R"(^[A-Za-z][A-Za-z\d+.-]*:\S*$)";
    return {};
}

} // namespace streamld::schemas
