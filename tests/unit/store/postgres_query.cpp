// engines: postgres

#include "store/errors.hpp"
#include "store/postgres/libpq/query.hpp"
#include "support/postgres_server.hpp"
#include "unit/store/postgres_session.hpp"

#include <boost/test/unit_test.hpp>

#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

using streamld::store::errc;
using streamld::store::postgres::bytea;
using streamld::store::postgres::column_arrays;
using streamld::store::postgres::inferred;
using streamld::store::postgres::query;
using streamld::store::postgres::result;
using streamld::tests::postgres_session;
using std::string_view_literals::operator""sv;

namespace {

enum class color { red, green };

struct owner_row {
    std::string name;
    bool is_active = false;
};

struct item_row {
    std::int64_t id = 0;
    color paint = color::red;
    std::optional<owner_row> owner;
    std::int64_t limit = 99;
    std::optional<std::string_view> note;
};

/// Returns the message with which `read` refuses the rows.
std::string refusal_of(const std::function<void()>& read) {
    try {
        read();
    } catch (const streamld::store::error& failure) {
        BOOST_TEST((failure.which() == errc::foreign));
        return failure.detail();
    }
    return "no error";
}

void list_owners(const result& rows) {
    (void)rows.all<owner_row>();
}

} // namespace

BOOST_AUTO_TEST_SUITE(store_postgres_query)

BOOST_AUTO_TEST_CASE(scalars_come_back_as_they_were_sent) {
    postgres_session session;
    const auto sent = std::tuple(
        std::string("gr\xC3\xBC\xC3\x9F dich"),
        true,
        std::numeric_limits<std::int64_t>::min(),
        std::numeric_limits<std::int32_t>::min(),
        std::optional<std::string>(),
        std::optional<std::int64_t>(0)
    );
    const auto echo = [](const auto&... values) {
        return query("SELECT $1, $2, $3, $4, $5, $6", values...);
    };

    const result row = session.ask(std::apply(echo, sent));
    const result bytes = session.ask(query("SELECT $1", bytea{"a\0b\xFF"sv}));

    BOOST_TEST((row.one<std::remove_const_t<decltype(sent)>>() == sent));
    BOOST_TEST(bytes.one<std::string_view>() == "a\0b\xFF"sv);
}

BOOST_AUTO_TEST_CASE(each_argument_has_the_sql_type_of_its_cpp_type) {
    postgres_session session;
    const auto type_of = [&](const auto& value) {
        const result row = session.ask(query("SELECT pg_typeof($1)::text", value));
        return row.one<std::string>();
    };

    BOOST_TEST(type_of("a literal is not a boolean") == "text");
    BOOST_TEST(type_of(bytea{}) == "bytea");
    BOOST_TEST(type_of(1) == "integer");
    BOOST_TEST(type_of(std::size_t{1}) == "bigint");
    BOOST_TEST(type_of(std::optional<std::int64_t>()) == "bigint");
    BOOST_TEST(type_of(std::optional<bool>()) == "boolean");
    BOOST_TEST(type_of(std::vector<std::string>()) == "text[]");
    BOOST_TEST(type_of(std::vector<std::int64_t>()) == "bigint[]");
    BOOST_TEST(type_of(std::vector<std::optional<std::int32_t>>(1)) == "integer[]");
}

BOOST_AUTO_TEST_CASE(array_of_literals_has_their_text) {
    postgres_session session;

    const result row = session.ask(query("SELECT ($1)[1]", std::vector<const char*>{"text"}));

    BOOST_TEST(row.one<std::string>() == "text");
}

BOOST_AUTO_TEST_CASE(limit_that_exceeds_bigint_becomes_the_greatest_one) {
    postgres_session session;

    const result row = session.ask(query("SELECT $1", std::numeric_limits<std::size_t>::max()));

    BOOST_TEST(row.one<std::int64_t>() == std::numeric_limits<std::int64_t>::max());
}

BOOST_AUTO_TEST_CASE(empty_values_are_not_null) {
    postgres_session session;
    const std::vector<std::string> none;

    const result row =
        session.ask(query("SELECT $1 = '' AND $2 = ''::bytea AND $3 = '{}'", "", bytea{}, none));

    BOOST_TEST(row.one<bool>());
}

BOOST_AUTO_TEST_CASE(integers_of_every_width_are_read) {
    postgres_session session;

    const result row = session.ask(query("SELECT -2::int2, -70000::int4, 5000000000::int8"));

    BOOST_TEST((row.one<std::int64_t, int, std::int64_t>() == std::tuple(-2, -70000, 5000000000)));
}

BOOST_AUTO_TEST_CASE(column_arrays_keep_nulls_and_need_no_quoting) {
    postgres_session session;
    using std::optional;
    using row = std::tuple<
        optional<std::string_view>,
        optional<std::string_view>,
        optional<std::int64_t>,
        optional<std::int32_t>,
        optional<bool>>;
    const std::vector<row> sent{
        {"a,b{}\"\\", "\xFF\x00\x7F"sv, std::numeric_limits<std::int64_t>::max(), -1, true},
        {},
        {"NULL", "", 0, 0, false}};
    column_arrays<std::string_view, bytea, std::int64_t, std::int32_t, bool> columns;
    for (const auto& [text, bytes, large, small, flag] : sent)
        columns.add_row(text, bytes ? optional(bytea{*bytes}) : std::nullopt, large, small, flag);

    const result rows = session.ask(query("SELECT * FROM unnest($1, $2, $3, $4, $5)", columns));

    BOOST_TEST((rows.all<row>() == sent));
}

BOOST_AUTO_TEST_CASE(struct_takes_the_columns_in_order_and_null_keeps_a_default) {
    postgres_session session;

    const result rows =
        session.ask(query("VALUES (1, 1, 'ann', true, 5, ''), (2, 0, NULL, NULL, NULL, NULL)"));

    const auto items = rows.all<item_row>();
    BOOST_TEST_REQUIRE(items.size() == 2U);
    BOOST_TEST((items[0].id == 1 && items[0].paint == color::green && items[0].limit == 5));
    BOOST_TEST((items[0].owner && items[0].owner->name == "ann" && items[0].owner->is_active));
    BOOST_TEST((items[0].note == ""));
    BOOST_TEST((items[1].id == 2 && !items[1].owner && items[1].limit == 99 && !items[1].note));
}

BOOST_AUTO_TEST_CASE(wrong_columns_give_an_error_that_names_the_statement_even_without_rows) {
    postgres_session session;
    const auto refusal_for = [&](const std::string& columns) {
        return refusal_of([&] { list_owners(session.ask(query("SELECT " + columns + " LIMIT 0"))); }
        );
    };
    const std::string too_many = refusal_for("'' AS name, true AS is_active, 1 AS age");

    BOOST_TEST(
        too_many.starts_with("the statement of list_owners() at postgres_query.cpp:"), too_many
    );
    BOOST_TEST(
        too_many.ends_with(
            " returns 3 columns (name, is_active, age), but its row type has 2 columns"
        ),
        too_many
    );
    BOOST_TEST(refusal_for("''").ends_with("its row type has 2 columns"));
    BOOST_TEST(refusal_for("'', 1").ends_with("its row type needs a boolean in column 2"));
    BOOST_TEST(refusal_for("1.5, true").ends_with("its row type needs text or bytea in column 1"));
    BOOST_TEST(refusal_for("current_user, true, pg_sleep(0)") == "no error");
}

BOOST_AUTO_TEST_CASE(only_one_requires_a_row) {
    postgres_session session;

    const result rows = session.ask(query("SELECT 1 WHERE false"));

    BOOST_TEST(rows.all<int>().empty());
    BOOST_TEST(!rows.first<int>().has_value());
    BOOST_TEST(refusal_of([&] { (void)rows.one<int>(); }).ends_with("it has no row"));
}

BOOST_AUTO_TEST_CASE(server_decides_the_type_of_inferred_parameters) {
    postgres_session session;
    query what("SELECT $1::numeric + $2, $3::jsonb ->> 'a', $4::text");
    what.bind(inferred{"1.50"}, inferred{"2"}, inferred{R"({"a":"b"})"}, std::optional<inferred>());
    what.request_text();

    const result row = session.ask(std::move(what));

    BOOST_TEST(row.bytes(0, 0) == "3.50");
    BOOST_TEST(row.bytes(0, 1) == "b");
    BOOST_TEST(row.is_null(0, 2));
}

BOOST_AUTO_TEST_CASE(nul_byte_never_cuts_a_statement_or_a_text) {
    BOOST_CHECK_THROW(query(std::string("SELECT 1\0; DROP"sv)), streamld::store::error);
    BOOST_CHECK_THROW(query("SELECT $1", inferred{"a\0b"sv}), streamld::store::error);
}

BOOST_AUTO_TEST_CASE(changed_rows_are_counted) {
    postgres_session session;
    session.ask(query("CREATE TABLE t (n int)"));

    const result written = session.ask(query("INSERT INTO t SELECT generate_series(1, 7)"));
    const result empty = session.ask(query(""));

    BOOST_TEST(written.affected() == 7);
    BOOST_TEST(empty.affected() == 0);
    BOOST_TEST(result().rows() == 0);
}

BOOST_AUTO_TEST_SUITE_END()
