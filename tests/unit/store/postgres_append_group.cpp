// A group of publishes as parameters of append_events, and its answer. No server is asked.

#include "store/postgres/append/append_group.hpp"

#include <boost/test/unit_test.hpp>

#include <libpq-fe.h>

#include <array>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

using streamld::store::append_request;
using streamld::store::checked_append;
using streamld::store::errc;
using streamld::store::new_event;
using streamld::store::offset_t;
using streamld::store::postgres::answers_of;
using streamld::store::postgres::append_answer;
using streamld::store::postgres::append_query;
using streamld::store::postgres::append_verdict;
using streamld::store::postgres::array_builder;
using streamld::store::postgres::parameter;
using streamld::store::postgres::refusal_of;
using streamld::store::postgres::result;
using streamld::store::postgres::stored_publishes;
using streamld::store::postgres::type_oid;

namespace {

checked_append publish(const std::string& stream, const std::string& payload) {
    checked_append made;
    made.request = append_request(stream, new_event(payload));
    return made;
}

std::vector<parameter> parameters_of(const std::vector<const checked_append*>& group) {
    return append_query(group, std::chrono::milliseconds(250)).parameters();
}

template <class T>
std::string array_of(type_oid element, std::initializer_list<std::optional<T>> values) {
    array_builder built(element);
    for (const auto& value : values)
        built.add(value);
    return std::move(built).take();
}

std::string texts(std::initializer_list<std::optional<std::string_view>> values) {
    return array_of(type_oid::text, values);
}

std::string numbers(std::initializer_list<std::optional<std::int32_t>> values) {
    return array_of(type_oid::int4, values);
}

/// As the server sends it: big-endian.
std::string int8_on_the_wire(std::int64_t value) {
    std::string bytes(8, '\0');
    for (std::size_t i = 0; i < bytes.size(); ++i)
        bytes[i] = static_cast<char>(value >> (56 - 8 * i));
    return bytes;
}

/// One row of append_events for each verdict, with first 1, last 2, 3250 ms and head 4.
result rows_with(const std::vector<std::int64_t>& verdicts) {
    PGresult* const raw = PQmakeEmptyPGresult(nullptr, PGRES_TUPLES_OK);
    std::string name = "column";
    std::array<PGresAttDesc, 6> columns{};
    for (auto& column : columns) {
        column.name = name.data();
        column.format = 1;
    }
    PQsetResultAttrs(raw, static_cast<int>(columns.size()), columns.data());
    for (int row = 0; row < static_cast<int>(verdicts.size()); ++row) {
        for (int column = 0; column < 5; ++column) {
            const auto verdict = verdicts[static_cast<std::size_t>(row)];
            std::string value = int8_on_the_wire(
                column == 0   ? verdict
                : column == 3 ? 3250
                              : column
            );
            PQsetvalue(raw, row, column, value.data(), static_cast<int>(value.size()));
        }
        std::string epoch = "0123456789abcdef";
        PQsetvalue(raw, row, 5, epoch.data(), static_cast<int>(epoch.size()));
    }
    return result(raw);
}

std::optional<errc> refusal_for(append_verdict verdict) {
    append_answer answer;
    answer.verdict = verdict;
    answer.head = 7;
    const auto refusal = refusal_of(answer);
    if (!refusal) return std::nullopt;
    try {
        std::rethrow_exception(refusal);
    } catch (const streamld::store::error& fault) {
        return fault.which();
    }
}

} // namespace

BOOST_AUTO_TEST_SUITE(store_postgres_append_group)

BOOST_AUTO_TEST_CASE(each_stream_is_named_once_in_byte_order) {
    const auto first = publish("b", "1");
    const auto second = publish("a", "2");
    const auto third = publish("b", "3");

    const auto sent = parameters_of({&first, &second, &third});

    BOOST_TEST_REQUIRE(sent.size() == 16U);
    BOOST_TEST(sent[0].bytes == texts({"a", "b"}));
    BOOST_TEST(sent[1].bytes == numbers({2, 1}));
    BOOST_TEST(sent[15].bytes == std::string("\0\0\0\xFA", 4));
}

BOOST_AUTO_TEST_CASE(events_say_which_publish_they_are_of) {
    auto batch = publish("a", "1");
    batch.request.events.emplace_back("2", "key");
    const auto single = publish("b", "3");

    const auto sent = parameters_of({&batch, &single});

    BOOST_TEST(sent[2].bytes == numbers({2, 1}));
    BOOST_TEST(sent[7].bytes == numbers({1, 1, 2}));
    BOOST_TEST(sent[8].bytes == numbers({1, 2, 1}));
    BOOST_TEST(sent[9].bytes == texts({std::nullopt, "key", std::nullopt}));
    BOOST_TEST(sent[12].bytes == array_of<std::string_view>(type_oid::bytes, {"1", "2", "3"}));
}

BOOST_AUTO_TEST_CASE(what_a_publish_leaves_out_is_null) {
    auto plain = publish("a", "1");
    auto full = publish("b", "2");
    full.request.expected_head = 0;
    full.request.idempotency_key = "k";
    full.request.content_type = "text/plain";
    full.fingerprint = "print";

    const auto sent = parameters_of({&plain, &full});

    BOOST_TEST(sent[3].bytes == array_of<std::int64_t>(type_oid::int8, {std::nullopt, 0}));
    BOOST_TEST(sent[4].bytes == texts({std::nullopt, "k"}));
    BOOST_TEST(
        sent[5].bytes == array_of<std::string_view>(type_oid::bytes, {std::nullopt, "print"})
    );
    BOOST_TEST(sent[11].bytes == texts({std::nullopt, "text/plain"}));
}

BOOST_AUTO_TEST_CASE(closing_is_independent_of_the_expected_head) {
    auto plain = publish("a", "1");
    plain.request.closes = true;
    auto conditional = publish("b", "2");
    conditional.request.closes = true;
    conditional.request.expected_head = 7;

    const auto sent = parameters_of({&plain, &conditional});

    BOOST_TEST(sent[3].bytes == array_of<std::int64_t>(type_oid::int8, {std::nullopt, 7}));
    BOOST_TEST(sent[6].bytes == array_of<bool>(type_oid::boolean, {true, true}));
}

BOOST_AUTO_TEST_CASE(answers_keep_the_numbers_of_the_schema) {
    const auto answers = answers_of(rows_with({0, 1, 2, 3, 4, 5}));

    BOOST_TEST_REQUIRE(answers.size() == 6U);
    BOOST_TEST((answers[0].verdict == append_verdict::stored));
    BOOST_TEST(!answers[0].outcome.replayed);
    BOOST_TEST((answers[1].verdict == append_verdict::replayed));
    BOOST_TEST(answers[1].outcome.replayed);
    BOOST_TEST((answers[2].verdict == append_verdict::conflict));
    BOOST_TEST((answers[3].verdict == append_verdict::precondition));
    BOOST_TEST((answers[4].verdict == append_verdict::held));
    BOOST_TEST((answers[5].verdict == append_verdict::full));
    BOOST_TEST(answers[5].outcome.first == 1);
    BOOST_TEST(answers[5].outcome.last == 2);
    BOOST_TEST(answers[5].outcome.created_at == 3);
    BOOST_TEST(answers[5].millisecond == 250);
    BOOST_TEST(answers[5].head == 4);
    BOOST_TEST(answers[5].epoch == "0123456789abcdef");
}

BOOST_AUTO_TEST_CASE(only_final_refusals_are_told) {
    BOOST_TEST((refusal_for(append_verdict::conflict) == errc::idempotency_conflict));
    BOOST_TEST((refusal_for(append_verdict::precondition) == errc::precondition));
    BOOST_TEST((refusal_for(append_verdict::full) == errc::full));
    BOOST_TEST((refusal_for(append_verdict::closed) == errc::stream_closed));
    for (const auto passing :
         {append_verdict::stored, append_verdict::replayed, append_verdict::held})
        BOOST_TEST(!refusal_for(passing).has_value());
}

BOOST_AUTO_TEST_CASE(report_has_the_events_as_they_were_published) {
    const auto made = publish("a", "payload");
    const auto answers = answers_of(rows_with({0}));

    stored_publishes stored;
    stored.add(made, answers.front());

    BOOST_TEST(stored.ended.empty());
    BOOST_TEST_REQUIRE(stored.appends.size() == 1U);
    const auto& report = stored.appends.front();
    BOOST_TEST(report.stream == "a");
    BOOST_TEST(report.epoch == "0123456789abcdef");
    BOOST_TEST(report.first == 1);
    BOOST_TEST(report.created_at == 3);
    BOOST_TEST_REQUIRE(report.events.size() == 1U);
    BOOST_TEST(report.events.front().payload == "payload");
}

BOOST_AUTO_TEST_CASE(end_without_an_event_is_told_as_an_end_alone) {
    auto made = publish("a", "payload");
    made.request.closes = true;
    made.request.events.clear();
    stored_publishes stored;

    stored.add(made, answers_of(rows_with({0})).front());

    BOOST_TEST(stored.appends.empty());
    BOOST_TEST_REQUIRE(stored.ended.size() == 1U);
    BOOST_TEST(stored.ended.front().stream == "a");
    BOOST_TEST(stored.ended.front().head == 2);
    BOOST_TEST(stored.ended.front().is_closed);
}

BOOST_AUTO_TEST_CASE(publishes_are_joined_but_not_across_a_condition) {
    const auto plain = publish("a", "1");
    const auto other = publish("b", "1");
    auto guarded = publish("a", "1");
    guarded.request.expected_head = 2;

    const auto sent = parameters_of({&plain, &other, &plain, &guarded, &plain});

    BOOST_TEST(sent[1].bytes == numbers({1, 2, 1, 1}));
    BOOST_TEST(sent[2].bytes == numbers({2, 1, 1, 1}));
    BOOST_TEST(sent[7].bytes == numbers({1, 1, 2, 3, 4}));
    BOOST_TEST(sent[8].bytes == numbers({1, 2, 1, 1, 1}));
}

BOOST_AUTO_TEST_CASE(joined_publishes_get_their_own_numbers_and_the_same_verdict) {
    const auto stored = publish("a", "1");
    const auto held = publish("b", "1");

    const auto answers = answers_for({&stored, &held, &stored, &held}, rows_with({0, 4}));

    BOOST_TEST(answers.at(0).outcome.last == 1);
    BOOST_TEST(answers.at(2).outcome.first == 2);
    BOOST_TEST((answers.at(1).verdict == append_verdict::held));
    BOOST_TEST((answers.at(3).verdict == append_verdict::held));
}

BOOST_AUTO_TEST_SUITE_END()
