#pragma once
// The rows that one statement has returned. Views into them are valid as long as the result lives.
//
// all(), first() and one() read rows as a row type; see store/common/row_mapping.hpp. They throw
// error(errc::foreign) if the number or the types of the columns differ, even without rows. Columns
// of the type void at the end do not count.

#include "store/common/row_mapping.hpp"
#include "store/postgres/libpq/query.hpp"

#include <memory>

struct pg_result;

namespace streamld::store::postgres {

/// Names a statement in an error, by the place that reads its rows. std::source_location has the
/// whole signature instead of the function's name.
struct call_site {
    const char* function;
    const char* file;
    int line;

    static constexpr call_site current(
        const char* function = __builtin_FUNCTION(),
        const char* file = __builtin_FILE(),
        int line = __builtin_LINE()
    ) noexcept {
        return {function, file, line};
    }
};

enum class column_kind { boolean, integer, string };

class result {
public:
    /// Has no rows, and fits every row type.
    result() = default;
    explicit result(pg_result* raw) noexcept; // Takes ownership.

    [[nodiscard]] int rows() const noexcept;

    /// Rows that the statement changed (the number in its command tag).
    [[nodiscard]] std::int64_t affected() const noexcept;

    template <class First, class... Rest>
    [[nodiscard]] std::vector<row_of<First, Rest...>>
    all(call_site site = call_site::current()) const {
        check<row_of<First, Rest...>>(site);
        std::vector<row_of<First, Rest...>> values(static_cast<std::size_t>(rows()));
        for (int row = 0; auto& value : values)
            read(value, row++, 0);
        return values;
    }

    /// Returns nothing if there is no row.
    template <class First, class... Rest>
    [[nodiscard]] std::optional<row_of<First, Rest...>>
    first(call_site site = call_site::current()) const {
        check<row_of<First, Rest...>>(site);
        std::optional<row_of<First, Rest...>> value;
        if (rows() > 0) read(value.emplace(), 0, 0);
        return value;
    }

    /// Returns the first row, and throws if there is none.
    template <class First, class... Rest>
    [[nodiscard]] row_of<First, Rest...> one(call_site site = call_site::current()) const {
        auto value = first<First, Rest...>(site);
        if (!value) refuse(site, "it has no row");
        return std::move(*value);
    }

    /// Throws unless the columns fit the row type.
    template <class Row>
    void check(const call_site& site) const {
        // Never destroyed, because the engine's thread can still run while the program exits.
        static const auto& kinds = *new std::vector<column_kind>(kinds_of<Row>());
        if (raw_) check_columns(kinds, site);
    }

    // The remaining functions read by column number, and check no types. Outside libpq/, the lint
    // of layers allows them only for appends and pages. A missing value throws unexpected_reply().

    /// Reads the columns from `column` on, and returns the number of the next one.
    template <class T>
    int read(T& value, int row, int column) const {
        return read_columns(row_view{*this, row}, value, column);
    }

    [[nodiscard]] int columns() const noexcept;
    [[nodiscard]] type_oid type(int column) const noexcept;
    [[nodiscard]] bool is_null(int row, int column) const noexcept;
    [[nodiscard]] std::string_view bytes(int row, int column) const;
    [[nodiscard]] std::int64_t integer(int row, int column) const; // int2, int4 or int8.
    [[nodiscard]] bool boolean(int row, int column) const;

private:
    struct clear {
        void operator()(pg_result* raw) const noexcept;
    };

    struct row_view {
        const result& rows;
        int row;

        [[nodiscard]] bool is_null(int column) const { return rows.is_null(row, column); }

        [[nodiscard]] std::int64_t integer(int column) const { return rows.integer(row, column); }

        [[nodiscard]] std::string_view bytes(int column) const { return rows.bytes(row, column); }
    };

    /// Appends the kinds of the columns of T.
    template <class T>
    static std::vector<column_kind> kinds_of(std::vector<column_kind> kinds = {}) {
        if constexpr (requires(T value) { value.has_value(); }) {
            return kinds_of<typename T::value_type>(std::move(kinds));
        } else if constexpr (std::is_constructible_v<std::string_view, T>) {
            kinds.push_back(column_kind::string);
        } else if constexpr (std::is_scalar_v<T>) {
            static_assert(std::is_integral_v<T> || std::is_enum_v<T>);
            kinds.push_back(std::is_same_v<T, bool> ? column_kind::boolean : column_kind::integer);
        } else {
            T row{};
            for_each_member(row, [&]<class Member>(Member&) {
                kinds = kinds_of<Member>(std::move(kinds));
            });
        }
        return kinds;
    }

    void check_columns(const std::vector<column_kind>& kinds, const call_site& site) const;
    [[noreturn]] void refuse(const call_site& site, const std::string& problem) const;

    std::unique_ptr<pg_result, clear> raw_;
};

} // namespace streamld::store::postgres
