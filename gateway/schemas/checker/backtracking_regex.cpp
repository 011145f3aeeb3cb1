// PCRE2's own match limit restarts at each position of the subject and does not count characters
// that are scanned, so it does not bound the time. Instead, PCRE2 calls charge() before each item
// of the pattern. The 32-bit library is used because the 8-bit one limits a compiled pattern to
// 64 KiB, which a group with a count of a few thousand exceeds.

#include "schemas/checker/backtracking_regex.hpp"

#define PCRE2_CODE_UNIT_WIDTH 32
#include <boost/locale/encoding_utf.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <pcre2.h>
#include <stdexcept>
#include <vector>

namespace streamld::schemas {

namespace {

// Work is measured in units of about one character comparison.
constexpr std::size_t units_per_step = 32;
constexpr std::size_t units_per_item = 8;
constexpr std::size_t steps_per_search = 4;
constexpr std::uint32_t heap_kib_max = 32 * 1024;

/// Work near one item of the pattern that does not show as a change of the position.
struct item_cost {
    std::size_t on_arrival = 0;    // Jumps over alternatives, or out of nested copies of a group.
    std::size_t min_count = 1;     // The item may compare this many repetitions and then fail.
    bool is_backreference = false; // One repetition is as long as a capture.
};

template <class Object>
using pcre2_ptr = std::unique_ptr<Object, void (*)(Object*)>;

template <class Object>
pcre2_ptr<Object> owned(Object* object, void (*release)(Object*)) {
    if (object == nullptr) throw std::bad_alloc();
    return {object, release};
}

std::u32string to_utf32(std::string_view text) {
    return boost::locale::conv::utf_to_utf<char32_t>(text.data(), text.data() + text.size());
}

PCRE2_SPTR code_units(const std::u32string& text) {
    return reinterpret_cast<PCRE2_SPTR>(text.data());
}

} // namespace

struct backtracking_regex::program {
    std::u32string source;
    std::size_t bytes_max = 0;
    pcre2_ptr<pcre2_code> code{nullptr, pcre2_code_free};
    std::size_t bytes = 0;
    std::vector<item_cost> costs; // By position in the source.
    std::size_t longest_item = 0;
    std::size_t weight = 1; // Higher for long character classes and for many captures.
};

namespace {

using regex_program = backtracking_regex::program;

void compile_program(regex_program& program) {
    const auto allocate = [](std::size_t size, void* limit) {
        return size <= *static_cast<std::size_t*>(limit) ? std::malloc(size) : nullptr;
    };
    const auto release = [](void* block, void*) { std::free(block); };
    const auto memory = owned(
        pcre2_general_context_create(allocate, release, &program.bytes_max),
        pcre2_general_context_free
    );
    const auto context =
        owned(pcre2_compile_context_create(memory.get()), pcre2_compile_context_free);
    pcre2_set_newline(context.get(), PCRE2_NEWLINE_LF);
    // Without PCRE2_UTF each code unit is a code point, and a lookbehind takes constant time.
    const std::uint32_t options = PCRE2_AUTO_CALLOUT | PCRE2_DOLLAR_ENDONLY |
                                  PCRE2_MATCH_UNSET_BACKREF | PCRE2_NO_AUTO_POSSESS;
    int error = 0;
    PCRE2_SIZE offset = 0;
    program.code.reset(pcre2_compile(
        code_units(program.source), program.source.size(), options, &error, &offset, context.get()
    ));
    if (program.code) return;
    if (error == PCRE2_ERROR_HEAP_FAILED || error == PCRE2_ERROR_PATTERN_TOO_LARGE)
        throw std::runtime_error(
            "the schema's patterns are too large; use smaller repetition counts"
        );
    std::array<PCRE2_UCHAR, 256> message{};
    const int length = pcre2_get_error_message(error, message.data(), message.size());
    throw std::runtime_error(
        "is not a supported regular expression: " +
        std::string(message.begin(), message.begin() + std::max(length, 0))
    );
}

/// The smallest and the largest number in the item's count. Both are 1 if it has no count.
std::pair<std::size_t, std::size_t> count_of_item(std::u32string_view item) {
    if (item.ends_with(U"}?") || item.ends_with(U"}+")) item.remove_suffix(1);
    const auto open = item.find_last_not_of(U"0123456789,}");
    if (!item.ends_with(U'}') || open == std::u32string_view::npos || item[open] != U'{' ||
        item.substr(0, open).ends_with(U"\\x"))
        return {1, 1};
    std::size_t least = 0;
    std::size_t most = 0;
    std::size_t* number = &least;
    for (const char32_t c : item.substr(open + 1)) {
        if (c == U',') number = &most;
        if (c >= U'0' && c <= U'9') *number = *number * 10 + (c - U'0');
    }
    return {std::max<std::size_t>(least, 1), std::max(least, most)};
}

int measure_item(pcre2_callout_enumerate_block* callout, void* context) {
    auto& program = *static_cast<regex_program*>(context);
    const std::u32string_view source = program.source;
    const std::size_t position = callout->pattern_position;
    const auto item = source.substr(position, callout->next_item_length);
    const auto [least, most] = count_of_item(item);
    item_cost& cost = program.costs[position];
    program.longest_item = std::max(program.longest_item, item.size());
    if (item.starts_with(U')')) {
        auto& after = program.costs[position + item.size()].on_arrival;
        after = std::max(after, most - std::min(least, most));
    } else if (item.starts_with(U'|')) {
        cost.on_arrival = std::max(cost.on_arrival, (source.size() - position) / 8);
    } else {
        cost.min_count = least;
        cost.is_backreference =
            item.starts_with(U"(?P=") || item.starts_with(U"\\k") ||
            (item.size() > 1 && item[0] == U'\\' && item[1] >= U'1' && item[1] <= U'9');
    }
    return 0;
}

struct search_meter {
    const regex_program& program;
    std::size_t units_max = 0;
    std::size_t units = 0;
    std::size_t position = 0;
};

std::size_t longest_capture(const pcre2_callout_block& callout) {
    std::size_t longest = 0;
    for (std::size_t i = 1; i < callout.capture_top; ++i)
        longest =
            std::max(longest, callout.offset_vector[2 * i + 1] - callout.offset_vector[2 * i]);
    return longest;
}

int charge(pcre2_callout_block* callout, void* context) {
    auto& meter = *static_cast<search_meter*>(context);
    const item_cost& cost = meter.program.costs[callout->pattern_position];
    const std::size_t position = callout->current_position;
    const std::size_t advanced = position - std::min(position, meter.position);
    const std::size_t at_risk = std::min(
        cost.min_count * (cost.is_backreference ? longest_capture(*callout) : 1),
        callout->subject_length - position
    );
    meter.position = position;
    meter.units += cost.on_arrival + (units_per_item + advanced + at_risk) * meter.program.weight;
    return meter.units <= meter.units_max ? 0 : PCRE2_ERROR_CALLOUT;
}

} // namespace

backtracking_regex::backtracking_regex(std::string_view source, std::size_t bytes_max) {
    const auto made = std::make_shared<program>();
    made->source = to_utf32(source);
    made->bytes_max = std::max<std::size_t>(bytes_max, 4096); // Enough for PCRE2's contexts.
    compile_program(*made);
    made->costs.resize(made->source.size() + 1);
    pcre2_callout_enumerate(made->code.get(), measure_item, made.get());
    std::size_t frame_bytes = 0;
    pcre2_pattern_info(made->code.get(), PCRE2_INFO_FRAMESIZE, &frame_bytes);
    pcre2_pattern_info(made->code.get(), PCRE2_INFO_SIZE, &made->bytes);
    made->weight += made->longest_item / 32 + frame_bytes / 512;
    program_ = made;
}

std::size_t backtracking_regex::bytes() const noexcept {
    return program_->bytes;
}

backtracking_regex::outcome
backtracking_regex::search(std::string_view text, std::size_t steps_max) const {
    const std::size_t setup_steps = steps_per_search + text.size() / 16;
    if (setup_steps > steps_max) return {std::nullopt, setup_steps};
    const std::u32string subject = to_utf32(text);
    search_meter meter{*program_, (steps_max - setup_steps) * units_per_step};
    const auto context = owned(pcre2_match_context_create(nullptr), pcre2_match_context_free);
    const auto match = owned(pcre2_match_data_create(1, nullptr), pcre2_match_data_free);
    pcre2_set_callout(context.get(), charge, &meter);
    pcre2_set_match_limit(context.get(), std::numeric_limits<std::uint32_t>::max());
    pcre2_set_heap_limit(context.get(), heap_kib_max);
    const int status = pcre2_match(
        program_->code.get(), code_units(subject), subject.size(), 0, 0, match.get(), context.get()
    );
    outcome result{std::nullopt, setup_steps + meter.units / units_per_step};
    if (status >= 0 || status == PCRE2_ERROR_NOMATCH) result.is_found = status >= 0;
    return result;
}

} // namespace streamld::schemas
