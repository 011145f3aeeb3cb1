#include "store/postgres/libpq/result.hpp"

#include "store/postgres/libpq/fault.hpp"

#include <libpq-fe.h>

#include <charconv>

namespace streamld::store::postgres {

namespace {

std::optional<column_kind> kind_of(type_oid type) noexcept {
    using enum type_oid;
    if (type == boolean) return column_kind::boolean;
    if (type == int2 || type == int4 || type == int8) return column_kind::integer;
    if (type == text || type == name || type == bytes) return column_kind::string;
    return std::nullopt;
}

} // namespace

result::result(pg_result* raw) noexcept : raw_(raw) {}

void result::clear::operator()(pg_result* raw) const noexcept {
    PQclear(raw);
}

int result::rows() const noexcept {
    return PQntuples(raw_.get());
}

int result::columns() const noexcept {
    return PQnfields(raw_.get());
}

bool result::is_null(int row, int column) const noexcept {
    return PQgetisnull(raw_.get(), row, column) != 0;
}

type_oid result::type(int column) const noexcept {
    return static_cast<type_oid>(PQftype(raw_.get(), column));
}

std::string_view result::bytes(int row, int column) const {
    if (row < 0 || row >= rows() || column >= columns()) throw unexpected_reply();
    return {
        PQgetvalue(raw_.get(), row, column),
        static_cast<std::size_t>(PQgetlength(raw_.get(), row, column))};
}

std::int64_t result::integer(int row, int column) const {
    if (PQfformat(raw_.get(), column) != 1) throw unexpected_reply();
    const std::string_view wire = bytes(row, column);
    if (wire.empty()) return 0; // NULL.
    // Big-endian; the first bit is the sign.
    std::uint64_t number = (wire.front() & 0x80) != 0 ? ~std::uint64_t{0} : 0;
    for (const char byte : wire)
        number = number << 8 | static_cast<unsigned char>(byte);
    return static_cast<std::int64_t>(number);
}

bool result::boolean(int row, int column) const {
    return integer(row, column) != 0;
}

std::int64_t result::affected() const noexcept {
    if (!raw_) return 0;
    const std::string_view number = PQcmdTuples(raw_.get());
    std::int64_t count = 0;
    std::from_chars(number.data(), number.data() + number.size(), count);
    return count;
}

void result::refuse(const call_site& site, const std::string& problem) const {
    std::string names;
    for (int column = 0; column < columns(); ++column)
        names.append(column > 0 ? ", " : "").append(PQfname(raw_.get(), column));
    const std::string_view path = site.file;
    throw error(
        errc::foreign,
        std::string("the statement of ") + site.function + "() at " +
            std::string(path.substr(path.rfind('/') + 1)) + ':' + std::to_string(site.line) +
            " returns " + std::to_string(columns()) + " columns (" + names + "), but " + problem
    );
}

void result::check_columns(const std::vector<column_kind>& kinds, const call_site& site) const {
    int count = columns();
    while (count > 0 && type(count - 1) == type_oid::void_type)
        --count;
    if (count != std::ssize(kinds))
        refuse(site, "its row type has " + std::to_string(kinds.size()) + " columns");
    for (int column = 0; const column_kind kind : kinds) {
        if (kind_of(type(column++)) == kind) continue;
        constexpr std::array names{"a boolean", "an integer", "text or bytea"};
        refuse(
            site,
            "its row type needs " + std::string(names.at(static_cast<std::size_t>(kind))) +
                " in column " + std::to_string(column)
        );
    }
}

} // namespace streamld::store::postgres
