#include "base/moment.hpp"

#include "base/ascii.hpp"
#include "base/units.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>

namespace streamld {

namespace {

constexpr std::int64_t second_ms = 1000;
constexpr std::int64_t minute_ms = 60 * second_ms;
constexpr std::int64_t hour_ms = 60 * minute_ms;
constexpr std::int64_t day_ms = 24 * hour_ms;
constexpr std::int64_t seconds_from = 100'000'000;      // Of 1973; a smaller one is a mistake.
constexpr std::int64_t seconds_below = 100'000'000'000; // Milliseconds of 1973, seconds of 5138.
constexpr std::int64_t latest_ms = std::int64_t{1} << 53;

/// Reads a text from its beginning on. After the first thing that is missing all fails.
class moment_reader {
public:
    explicit moment_reader(std::string_view text) noexcept : rest_(text) {}

    [[nodiscard]] bool is_at_end() const noexcept { return rest_.empty(); }

    [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }

    void fail() noexcept { has_failed_ = true; }

    /// One of these characters, if it comes next; else 0.
    char take_one_of(std::string_view wanted) noexcept {
        if (rest_.empty() || wanted.find(rest_.front()) == std::string_view::npos) return 0;
        const char taken = rest_.front();
        rest_.remove_prefix(1);
        return taken;
    }

    void require_one_of(std::string_view wanted) noexcept {
        if (take_one_of(wanted) == 0) has_failed_ = true;
    }

    /// So many digits.
    int number(std::size_t digits, int at_most) noexcept {
        int value = 0;
        const auto found = leading_digits();
        if (found.size() < digits) {
            has_failed_ = true;
            return 0;
        }
        std::from_chars(found.data(), found.data() + digits, value);
        rest_.remove_prefix(digits);
        has_failed_ |= value > at_most;
        return value;
    }

    /// Digits behind a point, as thousandths; more precise ones are cut.
    int fraction() noexcept {
        const auto found = leading_digits();
        has_failed_ |= found.empty();
        int value = 0;
        for (std::size_t i = 0; i < 3; ++i)
            value = value * 10 + (i < found.size() ? found[i] - '0' : 0);
        rest_.remove_prefix(found.size());
        return value;
    }

private:
    [[nodiscard]] std::string_view leading_digits() const noexcept {
        return rest_.substr(0, rest_.find_first_not_of("0123456789"));
    }

    std::string_view rest_;
    bool has_failed_ = false;
};

std::int64_t read_day(moment_reader& from) noexcept {
    using namespace std::chrono;
    const year of_year{from.number(4, 9999)};
    from.require_one_of("-");
    const month of_month{static_cast<unsigned>(from.number(2, 12))};
    from.require_one_of("-");
    const year_month_day date{of_year, of_month, day{static_cast<unsigned>(from.number(2, 31))}};
    if (!date.ok()) from.fail();
    return sys_days{date}.time_since_epoch().count() * day_ms;
}

std::int64_t read_time(moment_reader& from) noexcept {
    std::int64_t time = from.number(2, 23) * hour_ms;
    from.require_one_of(":");
    time += from.number(2, 59) * minute_ms;
    if (from.take_one_of(":") != 0) {
        time += from.number(2, 60) * second_ms;
        if (from.take_one_of(".,") != 0) time += from.fraction();
    }
    return time;
}

/// How far that clock is ahead of UTC.
std::int64_t read_zone(moment_reader& from) noexcept {
    if (from.is_at_end() || from.take_one_of("Zz") != 0) return 0;
    const char sign = from.take_one_of("+- ");
    if (sign == 0) return 0; // What is left is an error.
    std::int64_t ahead = from.number(2, 23) * hour_ms;
    from.take_one_of(":");
    if (!from.is_at_end()) ahead += from.number(2, 59) * minute_ms;
    return sign == '-' ? -ahead : ahead;
}

std::optional<std::int64_t> read_age(std::string_view text, std::int64_t now) noexcept {
    const auto age = parse_clamped_duration(text);
    if (!age) return std::nullopt;
    return age->count() > now ? 0 : now - age->count(); // Longer ago than all: everything.
}

std::optional<std::int64_t> read_number(std::string_view text) noexcept {
    const auto number = parse_integer<std::int64_t>(text);
    if (!number || *number > latest_ms || (*number != 0 && *number < seconds_from))
        return std::nullopt;
    return *number < seconds_below ? *number * second_ms : *number;
}

} // namespace

std::optional<std::int64_t> parse_moment(std::string_view text, std::int64_t now) noexcept {
    const bool is_age = text.starts_with('-');
    if (const auto moment = read_age(text.substr(is_age ? 1 : 0), now); moment || is_age)
        return moment;
    if (const auto number = read_number(text)) return *number;
    const auto moment = parse_date_time(text);
    if (!moment) return std::nullopt;
    return std::max<std::int64_t>(*moment, 0);
}

std::optional<std::int64_t> parse_date_time(std::string_view text) noexcept {
    moment_reader from(text);
    std::int64_t moment = read_day(from);
    if (from.take_one_of("Tt ") != 0) moment += read_time(from);
    moment -= read_zone(from);
    if (from.has_failed() || !from.is_at_end()) return std::nullopt;
    return moment;
}

} // namespace streamld
