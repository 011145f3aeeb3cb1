#include "store/capture/evidence.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <cstdlib>

namespace streamld::store {

namespace {

constexpr std::size_t comparable_bytes_max = 100;
constexpr std::string_view comparable_null = " "; // No other comparable text has a space.

boost::json::object parse_captured_row(std::string json) {
    // SQLite's rows have unescaped control characters.
    std::ranges::replace_if(
        json, [](unsigned char c) { return c < ' '; }, ' '
    );
    boost::system::error_code ignored;
    const boost::json::parse_options options{.max_depth = 64, .allow_invalid_utf8 = true};
    boost::json::value row = boost::json::parse(json, ignored, {}, options);
    return row.is_object() ? std::move(row.get_object()) : boost::json::object();
}

std::optional<long double> as_number(const std::string& text) {
    char* end = nullptr;
    const long double number = std::strtold(text.c_str(), &end);
    return text.empty() || *end != '\0' ? std::nullopt : std::optional(number);
}

/// A change of a column's type can turn 1 into "1", 1.0 or true, which all give the same text here.
std::string comparable_text(std::string text) {
    std::erase_if(text, [](unsigned char c) { return c <= ' '; });
    text.resize(std::min(text.size(), comparable_bytes_max));
    if (text == "true" || text == "false") text = text == "true" ? "1" : "0";
    const auto number = as_number(text);
    return number ? std::to_string(*number) : text;
}

std::map<std::string, std::string> comparable_values(const std::string& json) {
    std::map<std::string, std::string> values;
    for (const auto& member : parse_captured_row(json)) {
        const boost::json::value& value = member.value();
        const std::string text(
            value.is_string() ? std::string(value.get_string()) : serialize(value)
        );
        values[member.key()] =
            value.is_null() ? std::string(comparable_null) : comparable_text(text);
    }
    return values;
}

std::string decode_tenant(std::string name) {
    for (auto at = name.find('%'); at != std::string::npos; at = name.find('%', at + 1)) {
        const auto code = std::strtol(name.substr(at + 1, 2).c_str(), nullptr, 16);
        name.replace(at, 3, 1, static_cast<char>(code));
    }
    return name;
}

std::string_view
value_of(const std::map<std::string, std::string>& values, const std::string& column) {
    const auto found = values.find(column);
    return found == values.end() ? comparable_null : std::string_view(found->second);
}

} // namespace

std::vector<std::string> published_names(const std::string& payload) {
    std::vector<std::string> names;
    for (const auto& member : parse_captured_row(payload))
        names.emplace_back(member.key());
    return names;
}

row_evidence::row_evidence(const std::vector<sampled_row>& sample, const capture_plan& plan)
    : plan_(plan) {
    const std::size_t prefix_size = plan.streams().low.size();
    for (const sampled_row& each : sample) {
        row parsed{
            .belongs = each.belongs,
            .is_published = !each.stream.empty(),
            .number = as_number(each.key),
            .tenant = comparable_text(
                decode_tenant(each.stream.substr(std::min(prefix_size, each.stream.size())))
            ),
            .stored = comparable_values(each.stored),
            .published = comparable_values(each.published),
        };
        // A row that is not valid JSON on either side shows nothing.
        if (!parsed.stored.empty() && parsed.is_published != parsed.published.empty())
            rows_.push_back(std::move(parsed));
    }
}

std::ptrdiff_t row_evidence::count(const std::function<bool(const row&)>& is_counted) const {
    return std::ranges::count_if(rows_, is_counted);
}

std::ptrdiff_t row_evidence::count_published(const std::function<bool(const row&)>& is_counted
) const {
    return count([&](const row& one) { return one.is_published && is_counted(one); });
}

bool row_evidence::meets(const row& one, const std::string& column, const std::string& substitute)
    const {
    const auto& value = plan_.conditions.at(column);
    return value_of(one.stored, substitute) ==
           (value ? comparable_text(*value) : std::string(comparable_null));
}

bool row_evidence::has_only_unpublished_rows() const {
    return count(&row::belongs) > 0 && count(&row::is_published) == 0;
}

bool row_evidence::continues_streams() const {
    const auto is_unchanged = [this](const row& one) {
        const auto is_equal = [&one](const std::string& column) {
            return value_of(one.stored, column) == value_of(one.published, column);
        };
        return std::ranges::all_of(plan_.columns, is_equal) &&
               (!plan_.is_template() || value_of(one.stored, plan_.tenant_column) == one.tenant);
    };
    return 2 * count_published(is_unchanged) > count(&row::belongs);
}

std::ptrdiff_t row_evidence::count_compared() const {
    return count(&row::is_published);
}

std::ptrdiff_t row_evidence::count_changed(const std::string& column) const {
    return count_published([&](const row& one) {
        const bool names_stream = column == plan_.tenant_column;
        return value_of(one.stored, column) !=
               (names_stream ? std::string_view(one.tenant) : value_of(one.published, column));
    });
}

std::ptrdiff_t row_evidence::count_unpublished() const {
    return count([](const row& one) { return one.belongs && !one.is_published; });
}

std::string row_evidence::find_holder_of(
    const std::string& column, const std::vector<std::string>& hidden
) const {
    const auto holds = [&column](const row& one, const std::string& holder) {
        return value_of(one.stored, holder) == value_of(one.published, column);
    };
    const auto changed = count_published([&](const row& one) { return !holds(one, column); });
    for (const std::string& other : plan_.table.columns) {
        if (has_name(plan_.columns, other)) continue;
        const auto misses = count_published([&](const row& one) { return !holds(one, other); });
        const auto explained = count_published([&](const row& one) {
            return !holds(one, column) && holds(one, other);
        });
        const auto differs_from_first = [&](const row& one) {
            return value_of(one.stored, other) != value_of(rows_.front().stored, other);
        };
        if (misses < changed && 2 * explained > changed &&
            (has_name(hidden, other) || count(differs_from_first) > 0))
            return other;
    }
    return {};
}

std::string row_evidence::find_former_tenant_column() const {
    const auto names_most_streams = [this](const std::string& column) {
        const auto names_stream = [&column](const row& one) {
            return value_of(one.stored, column) == one.tenant;
        };
        return 2 * count_published(names_stream) > count(&row::is_published);
    };
    if (!plan_.is_template() || names_most_streams(plan_.tenant_column)) return {};
    const auto found = std::ranges::find_if(plan_.table.columns, names_most_streams);
    return found == plan_.table.columns.end() ? "" : *found;
}

std::string row_evidence::find_former_condition_column(const std::string& column) const {
    const auto count_errors = [&](const std::string& substitute) {
        return count([&](const row& one) {
            const bool meets_all =
                std::ranges::all_of(plan_.conditions, [&](const auto& condition) {
                    return meets(
                        one,
                        condition.first,
                        condition.first == column ? substitute : condition.first
                    );
                });
            const bool has_tenant = !plan_.is_template() ||
                                    value_of(one.stored, plan_.tenant_column) != comparable_null;
            return (meets_all && has_tenant) != one.is_published;
        });
    };
    // If most rows are new or have changed, a column that excludes all rows would fit better.
    const auto admits_published_rows = [&](const std::string& other) {
        return 2 * count_published([&](const row& one) { return meets(one, column, other); }) >
               count(&row::is_published);
    };
    const auto errors = count_errors(column);
    for (const std::string& other : plan_.table.columns)
        if (errors > 0 && 2 * count_errors(other) < errors && admits_published_rows(other) &&
            count([&](const row& one) { return one.belongs && !meets(one, column, other); }) > 0)
            return other;
    return {};
}

bool row_evidence::has_changed_membership() const {
    std::optional<long double> newest; // A row with a higher key counts as new.
    for (const row& one : rows_)
        if (one.is_published || !one.belongs) newest = std::max(newest, one.number);
    return count([&newest](const row& one) {
               return one.belongs != one.is_published && (one.is_published || one.number <= newest);
           }) > 0;
}

bool row_evidence::has_lost_values(const std::string& column) const {
    std::vector<std::optional<long double>> admitted;
    std::vector<std::optional<long double>> excluded;
    std::optional<long double> newest_published;
    for (const row& one : rows_) {
        if (one.is_published) newest_published = std::max(newest_published, one.number);
        if (one.belongs && !one.is_published) admitted.push_back(one.number);
        if (!meets(one, column, column)) excluded.push_back(one.number);
    }
    if (admitted.empty() || excluded.empty()) return !admitted.empty();
    // After a reset, only new rows would be both excluded and unpublished.
    const auto still_excluded = count([&](const row& one) {
        return !one.is_published && one.number < newest_published && !meets(one, column, column);
    });
    if (still_excluded > std::ssize(admitted)) return false;
    const auto oldest = std::ranges::min(admitted);
    return oldest ? oldest < std::ranges::min(excluded) : admitted.size() > excluded.size();
}

} // namespace streamld::store
