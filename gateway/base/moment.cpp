#include "base/moment.hpp"

#include "base/ascii.hpp"
#include "base/units.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <string>

namespace streamld {

namespace {

constexpr std::int64_t second_ms = 1000;
constexpr std::int64_t minute_ms = 60 * second_ms;
constexpr std::int64_t hour_ms = 60 * minute_ms;
constexpr std::int64_t day_ms = 24 * hour_ms;
constexpr std::int64_t year_10000_ms = 253'402'300'800'000;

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

    [[nodiscard]] bool has_digit_at(std::size_t index) const noexcept {
        return index < rest_.size() && rest_[index] >= '0' && rest_[index] <= '9';
    }

    std::string_view take_letters() noexcept {
        const auto is_letter = [](char c) { return lower_case(c) >= 'a' && lower_case(c) <= 'z'; };
        const std::string_view word(rest_.begin(), std::ranges::find_if_not(rest_, is_letter));
        rest_.remove_prefix(word.size());
        return word;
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

/// A month without a day stands for its first day.
std::int64_t read_day(moment_reader& from, bool is_compact) noexcept {
    using namespace std::chrono;
    const year of_year{from.number(4, 9999)};
    if (!is_compact) from.require_one_of("-/");
    const month of_month{static_cast<unsigned>(from.number(2, 12))};
    day of_day{1};
    if (is_compact || !from.is_at_end()) {
        if (!is_compact) from.require_one_of("-/");
        of_day = day{static_cast<unsigned>(from.number(2, 31))};
    }
    const year_month_day date{of_year, of_month, of_day};
    if (!date.ok()) from.fail();
    return sys_days{date}.time_since_epoch().count() * day_ms;
}

/// The colons are optional after a compact date.
std::int64_t read_time(moment_reader& from, bool is_compact) noexcept {
    std::int64_t time = from.number(2, 23) * hour_ms;
    if (from.take_one_of(":") == 0 && !is_compact) from.fail();
    time += from.number(2, 59) * minute_ms;
    if (from.take_one_of(":") != 0 || (is_compact && from.has_digit_at(0))) {
        time += from.number(2, 60) * second_ms;
        if (from.take_one_of(".,") != 0) time += from.fraction();
    }
    return time;
}

/// Returns how far the zone is ahead of UTC.
std::int64_t read_zone(moment_reader& from, bool has_time) noexcept {
    if (from.is_at_end()) return 0;
    if (!from.has_digit_at(1)) from.take_one_of(" ");
    const auto name = from.take_letters();
    if (equals_ignoring_case(name, "Z")) return 0;
    const bool is_utc = equals_ignoring_case(name, "UTC") || equals_ignoring_case(name, "GMT");
    if (is_utc && from.is_at_end()) return 0;
    // A query string turns a plus sign into a space.
    const char sign = from.take_one_of(has_time ? "+- " : "+-");
    if (sign == 0 || !(is_utc || name.empty())) from.fail();
    std::int64_t ahead = from.number(2, 23) * hour_ms;
    from.take_one_of(":");
    if (from.has_digit_at(0)) ahead += from.number(2, 59) * minute_ms;
    // Go repeats the zone as an abbreviation, as in "+0100 CET".
    if (from.take_one_of(" ") != 0 && from.take_letters().size() < 3) from.fail();
    return sign == '-' ? -ahead : ahead;
}

std::optional<std::int64_t> parse_date_time(std::string_view text) noexcept {
    moment_reader from(text);
    const bool is_compact = from.has_digit_at(4);
    std::int64_t moment = read_day(from, is_compact);
    const bool has_time =
        (is_compact && from.has_digit_at(0)) ||
        (from.has_digit_at(1) && from.take_one_of(is_compact ? "Tt _-" : "Tt ") != 0);
    if (has_time) moment += read_time(from, is_compact);
    moment -= read_zone(from, has_time);
    if (from.has_failed() || !from.is_at_end()) return std::nullopt;
    return moment;
}

/// True if the digits have the form YYYYMMDD, YYYYMMDDhhmm or YYYYMMDDhhmmss, with a year from 1700
/// to 2199. Only the seconds can have a fraction.
bool is_compact_date(double number) noexcept {
    if (number < 0 || number >= 1e14) return false;
    auto digits = static_cast<std::int64_t>(number);
    if (number >= 1e13)
        digits /= 1'000'000;
    else if (number != std::floor(number))
        return false;
    else if (number >= 1e11 && digits / 100 % 100 < 24 && digits % 100 < 60)
        digits /= 10'000;
    const auto year = digits / 10'000;
    const auto month = digits / 100 % 100;
    const auto day = digits % 100;
    return year >= 1700 && year < 2200 && month >= 1 && month <= 12 && day >= 1 && day <= 31;
}

/// The magnitude determines the unit. The small addends compensate for floating-point errors.
std::optional<std::int64_t> unix_time_ms(double number) noexcept {
    const double size = std::abs(number);
    if ((size >= 1e16 && size <= 1e17) || size >= 1e19) return std::nullopt;
    const double time_ms = size < 1e11            ? number * 1000 + 0.5
                           : size < year_10000_ms ? number + 0.5
                                                  : number / (size < 1e16 ? 1e3 : 1e6) + 0.0005;
    if (time_ms < year_0_ms) return std::nullopt;
    return static_cast<std::int64_t>(std::floor(time_ms));
}

} // namespace

std::optional<std::int64_t> parse_time(std::string_view text) {
    const auto number = parse_number(text);
    if (!number) return parse_date_time(text);
    if (!is_compact_date(*number)) return unix_time_ms(*number);
    const auto time_ms = parse_date_time(std::to_string(static_cast<std::int64_t>(*number)));
    if (!time_ms) return std::nullopt;
    return *time_ms + std::llround(std::fmod(*number, 1) * 1000);
}

std::optional<std::int64_t>
parse_moment(std::string_view text, std::int64_t now, std::int64_t earliest) {
    const bool is_age = text.starts_with('-');
    if (const auto age = parse_clamped_duration(text.substr(is_age ? 1 : 0)))
        return std::max(now - age->count(), earliest);
    const double number = parse_number(text).value_or(0);
    if (is_age || (number > 0 && number < 1e8 && !is_compact_date(number))) return std::nullopt;
    // A limit such as 999999999999999 means "never". In microseconds, it would be in the past.
    if (number >= year_10000_ms && number < 1e15) return static_cast<std::int64_t>(number);
    const auto moment = parse_time(text);
    if (!moment) return std::nullopt;
    return std::max(*moment, earliest);
}

} // namespace streamld
