#pragma once
// One statement with its arguments, in the binary format of Postgres's extended protocol. A query
// owns its bytes. The C++ type of an argument determines its SQL type:
//
//   strings: text            bool: boolean            std::optional<T>: as T, or NULL
//   bytea{}: bytea           std::int32_t: integer    std::vector<T>: an array of T
//   inferred{}: any type     std::int64_t: bigint     column_arrays: one array for each column
//
// A std::size_t is a limit. It becomes a bigint, or the greatest one if it does not fit.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace streamld::store::postgres {

/// The numbers of built-in types are the same on all servers.
enum class type_oid : std::uint32_t {
    inferred = 0,
    boolean = 16,
    bytes = 17,
    name = 19,
    int8 = 20,
    int2 = 21,
    int4 = 23,
    text = 25,
    void_type = 2278,
    boolean_array = 1000,
    bytes_array = 1001,
    int4_array = 1007,
    text_array = 1009,
    int8_array = 1016,
};

struct bytea {
    std::string_view bytes;
};

/// Text that the server converts to the type that the statement needs.
struct inferred {
    std::string_view text;
};

/// As nullif() in SQL.
[[nodiscard]] inline std::optional<std::string_view>
null_if(std::string_view text, std::string_view null_text) noexcept {
    return text == null_text ? std::nullopt : std::optional(text);
}

template <class T>
[[nodiscard]] constexpr type_oid element_type() noexcept {
    if constexpr (requires(T value) { value.has_value(); })
        return element_type<typename T::value_type>();
    if constexpr (std::is_same_v<T, bool>) return type_oid::boolean;
    if constexpr (std::is_same_v<T, bytea>) return type_oid::bytes;
    if constexpr (std::is_integral_v<T>) return sizeof(T) == 4 ? type_oid::int4 : type_oid::int8;
    return type_oid::text;
}

/// Builds an array parameter of one dimension. `element` is the type of its members.
class array_builder {
public:
    explicit array_builder(type_oid element);

    void add_null();
    void add(std::string_view bytes); // text, bytes
    void add(std::int64_t number);    // int8
    void add(std::int32_t number);    // int4
    void add(bool flag);              // boolean
    void add(std::size_t limit);      // int8

    void add(const char* text) { add(std::string_view(text)); }

    void add(bytea value) { add(value.bytes); }

    template <class T>
    void add(const std::optional<T>& value) {
        value ? add(*value) : add_null();
    }

    [[nodiscard]] std::size_t size() const noexcept { return count_; }

    [[nodiscard]] type_oid element() const noexcept { return element_; }

    /// The array in the binary format; the builder is spent.
    [[nodiscard]] std::string take() &&;

private:
    type_oid element_;
    std::uint32_t count_ = 0;
    bool has_null_ = false;
    std::string bytes_;
};

/// Collects rows as one array for each column, so that one statement can unnest() all of them.
template <class... Columns>
struct column_arrays {
    void add_row(const std::optional<Columns>&... values) {
        auto column = columns.begin();
        (column++->add(values), ...);
    }

    [[nodiscard]] bool empty() const noexcept { return columns.front().size() == 0; }

    std::array<array_builder, sizeof...(Columns)> columns{
        array_builder(element_type<Columns>())...};
};

struct parameter {
    type_oid type = type_oid::inferred;
    bool is_null = false;
    bool is_binary = true;
    std::string bytes;
};

/// The first text from these bytes on that the server takes: it knows no NUL.
[[nodiscard]] std::string as_lower_bound(const std::string& from);

class query {
public:
    /// `sql` is one statement, and the arguments are its $1, $2 and so on.
    template <class... Arguments>
    explicit query(std::string sql, Arguments&&... arguments) {
        set_sql(std::move(sql));
        bind(std::forward<Arguments>(arguments)...);
    }

    /// Adds further arguments.
    template <class... Arguments>
    void bind(Arguments&&... arguments) {
        parameters_.reserve(parameters_.size() + sizeof...(arguments));
        (add(std::forward<Arguments>(arguments)), ...);
    }

    /// Lets the connection keep the statement prepared. Its text and parameter types must be
    /// constant, and its pipeline must begin the transaction, because it may be sent twice.
    query& allow_prepare() & noexcept {
        may_prepare_ = true;
        return *this;
    }

    [[nodiscard]] bool may_prepare() const noexcept { return may_prepare_; }

    /// Makes the server return all columns as text, which the typed reads of `result` do not
    /// accept.
    void request_text() noexcept { returns_text_ = true; }

    [[nodiscard]] bool returns_text() const noexcept { return returns_text_; }

    /// Replaces the statement and keeps the parameters.
    void set_sql(std::string sql);

    [[nodiscard]] const std::string& sql() const noexcept { return sql_; }

    [[nodiscard]] const std::vector<parameter>& parameters() const noexcept { return parameters_; }

private:
    void add(std::string_view text);
    void add(const char* text);
    void add(bytea value);
    void add(inferred value);
    void add(bool flag);
    void add(std::int32_t number);
    void add(std::int64_t number);
    void add(std::size_t limit);
    void add(array_builder values);

    template <class T>
    void add(const std::optional<T>& value) {
        add(value.value_or(T()));
        parameters_.back().is_null = !value;
    }

    template <class T>
    void add(const std::vector<T>& values) {
        array_builder array(element_type<T>());
        for (const T& value : values)
            array.add(value);
        add(std::move(array));
    }

    template <class... Columns>
    void add(const column_arrays<Columns...>& rows) {
        for (const array_builder& column : rows.columns)
            add(column);
    }

    std::string sql_;
    bool may_prepare_ = false;
    bool returns_text_ = false;
    std::vector<parameter> parameters_;
};

/// Returns the queries as one pipeline. An initializer list would copy them.
template <class... Queries>
[[nodiscard]] std::vector<query> pipeline_of(Queries&&... queries) {
    std::vector<query> pipeline;
    (pipeline.emplace_back(std::forward<Queries>(queries)), ...);
    return pipeline;
}

} // namespace streamld::store::postgres
