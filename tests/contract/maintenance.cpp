#include "store/open/maintenance.hpp"

#include "contract/engines.hpp"
#include "store/common/epoch.hpp"
#include "store/open/open_store.hpp"
#include "support/plain_postgres.hpp"
#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"

#include <boost/algorithm/string/join.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include <sstream>

using streamld::store::append_request;
using streamld::store::errc;
using streamld::store::new_event;
using streamld::tests::engines;
using streamld::tests::fails_with;
using streamld::tests::store_fixture;

namespace store = streamld::store;

namespace {

append_request typed(const std::string& stream, const std::string& type, const std::string& bytes) {
    append_request request(stream, new_event(bytes));
    request.content_type = type;
    return request;
}

/// Something of each kind that a stream can have.
void fill(const std::string& url) {
    store_fixture filled(url);
    filled.publish_many("orders", 5);
    filled.trim("orders", 3);
    filled.append(append_request(
        "orders", new_event(R"({"price": 1.10, "id": 12345678901234567890})", "k\u00e9", true)
    ));
    filled.publish("orders", "{\n  \"pretty\": true\r\n}");
    filled.append(typed("orders", "image/png", std::string("\x89PNG\0\x1a\n", 7)));
    filled.append(typed("orders", "application/ld+json", R"({"@type":"Order"})"));
    filled.save_offset("orders", "billing", 7);
    filled.save_offset("orders", "never \"read\"", 0);
    append_request repeatable("orders \u2192 archive/1", new_event("1"));
    repeatable.idempotency_key = "once";
    filled.append(repeatable);
    filled.publish_many("trimmed", 4);
    filled.trim("trimmed", 4);
}

std::string exported(const std::string& url, const std::string& prefix = {}) {
    std::ostringstream text;
    store::export_options options;
    options.prefix = prefix;
    store::export_store(url, text, options);
    return text.str();
}

/// A planned move, after which the target's export equals the source's.
store::move_report import_text(const std::string& text, const std::string& url) {
    std::istringstream from(text);
    return store::import_store(from, url, {}, store::epoch_policy::keep);
}

/// What another program does to the tables, where each engine has its own names for them.
void run_sql(const std::string& url, const std::string& sqlite, const std::string& postgres) {
    if (store::is_postgres_url(url)) {
        streamld::tests::plain_postgres(url).run(postgres);
    } else {
        streamld::tests::plain_sqlite(store::sqlite_path(url)).run(sqlite);
    }
}

/// The first `count` lines, as a copy that was cut has them.
std::string first_lines(const std::string& text, int count) {
    std::size_t end = 0;
    for (int line = 0; line < count; ++line)
        end = text.find('\n', end) + 1;
    return text.substr(0, end);
}

} // namespace

BOOST_AUTO_TEST_SUITE(contract_maintenance)

BOOST_DATA_TEST_CASE(an_export_reads_back_the_same_from_every_engine, engines(), from) {
    const auto source = from.make_storage();
    fill(source->url());
    const std::string text = exported(source->url());

    for (const auto& to : engines()) {
        const auto target = to.make_storage();
        const auto report = import_text(text, target->url());

        BOOST_TEST(report.streams == 3U);
        BOOST_TEST(report.events == 7U);
        BOOST_TEST(exported(target->url()) == text);
        BOOST_TEST(store::verify(target->url()).is_whole());
    }
}

BOOST_DATA_TEST_CASE(an_imported_stream_goes_on_as_the_same, engines(), engine) {
    const auto source = engine.make_storage();
    fill(source->url());
    const auto target = engine.make_storage();
    import_text(exported(source->url()), target->url());

    store_fixture opened(target->url());

    append_request again("orders \u2192 archive/1", new_event("1"));
    again.idempotency_key = "once";
    BOOST_TEST(opened.append(again).replayed);
    BOOST_TEST(opened.publish("orders", "10") == 10);
    BOOST_TEST(opened.publish("trimmed", "5") == 5);
    BOOST_TEST(opened.get_offset("orders", "billing") == 7);
    BOOST_TEST(opened.read_all("orders").events.at(1).payload == "5");
}

BOOST_DATA_TEST_CASE(an_export_carries_the_ends_of_streams, engines(), from) {
    const auto source = from.make_storage();
    {
        store_fixture filled(source->url());
        filled.publish_many("a", 3);
        filled.close_stream("empty");
        filled.append(streamld::tests::last_event("trimmed", "1"));
        filled.trim("trimmed", 1);
    }
    const std::string open = exported(source->url());
    store_fixture(source->url()).close_stream("a");
    const std::string text = exported(source->url());

    for (const auto& to : engines()) {
        const auto target = to.make_storage();
        import_text(open, target->url());
        import_text(text, target->url());

        BOOST_TEST(exported(target->url()) == text);
        BOOST_TEST(store::verify(target->url()).is_whole());
        import_text(open, target->url());
        store_fixture opened(target->url());
        for (const char* stream : {"a", "empty", "trimmed"})
            BOOST_TEST(fails_with(errc::stream_closed, [&] { opened.publish(stream, "1"); }));
    }
}

BOOST_DATA_TEST_CASE(an_import_puts_nothing_behind_an_end, engines(), engine) {
    const auto source = engine.make_storage();
    const auto target = engine.make_storage();
    store_fixture from(source->url());
    from.publish_many("a", 3);
    import_text(exported(source->url()), target->url());
    store_fixture to(target->url());
    to.close_stream("a");
    from.publish_many("a", 2);

    BOOST_TEST(fails_with(errc::precondition, [&] {
        import_text(exported(source->url()), target->url());
    }));
    BOOST_TEST(fails_with(errc::precondition, [&] {
        import_text(exported(target->url()), source->url());
    }));

    BOOST_TEST(to.info("a")->bounds.head == 3);
    BOOST_TEST(!from.info("a")->bounds.is_closed);
}

BOOST_DATA_TEST_CASE(a_cut_import_goes_on_where_it_ended, engines(), engine) {
    const auto source = engine.make_storage();
    {
        store_fixture filled(source->url());
        for (int batch = 0; batch < 5; ++batch) {
            append_request many("a", new_event("0"));
            for (int n = 1; n < 1000; ++n)
                many.events.emplace_back(std::to_string(n));
            filled.append(many);
        }
    }
    const std::string text = exported(source->url());
    const auto target = engine.make_storage();

    BOOST_TEST(fails_with(errc::foreign, [&] {
        import_text(first_lines(text, 3000), target->url());
    }));
    const auto report = import_text(text, target->url());

    BOOST_TEST(report.events == 5000U);
    BOOST_TEST(report.events_there_already == 1000U); // The first block has one complete batch.
    BOOST_TEST(exported(target->url()) == text);
}

BOOST_DATA_TEST_CASE(a_newer_export_adds_what_is_new, engines(), engine) {
    const auto source = engine.make_storage();
    fill(source->url());
    const auto target = engine.make_storage();
    import_text(exported(source->url()), target->url());
    {
        store_fixture more(source->url());
        more.publish("orders", "10");
        more.trim("orders", 8);
        more.save_offset("orders", "billing", 9);
        more.publish("new", "1");
    }

    const std::string text = exported(source->url());
    import_text(text, target->url());

    BOOST_TEST(exported(target->url()) == text);
}

BOOST_DATA_TEST_CASE(other_events_under_a_streams_name_are_refused, engines(), engine) {
    const auto source = engine.make_storage();
    fill(source->url());
    const auto target = engine.make_storage();
    {
        store_fixture other(target->url());
        other.publish_many("orders", 9);
    }
    const std::string before = exported(target->url());

    BOOST_TEST(fails_with(errc::precondition, [&] {
        import_text(exported(source->url()), target->url());
    }));

    BOOST_TEST(exported(target->url()) == before);
}

BOOST_DATA_TEST_CASE(an_import_stores_nothing_that_was_changed_on_its_way, engines(), engine) {
    const auto source = engine.make_storage();
    fill(source->url());
    std::string text = exported(source->url());
    text.replace(text.find("1.10"), 4, "1.1 ");
    const auto target = engine.make_storage();

    BOOST_TEST(fails_with(errc::foreign, [&] { import_text(text, target->url()); }));

    store_fixture opened(target->url());
    BOOST_TEST(!opened.info("orders"));
}

BOOST_DATA_TEST_CASE(verify_names_what_does_not_fit_together, engines(), engine) {
    const auto storage = engine.make_storage();
    fill(storage->url());
    run_sql(
        storage->url(),
        "DELETE FROM streamld_event WHERE id & 0xffffffffff IN (6, 7); "
        "UPDATE streamld_consumer SET saved = 99 WHERE name = 'billing'; "
        "DROP INDEX streamld_event_key",
        "DELETE FROM streamld.event WHERE sequence IN (6, 7); "
        "UPDATE streamld.consumer SET saved = 99 WHERE name = 'billing'; "
        "DROP INDEX streamld.event_key"
    );

    const auto report = store::verify(storage->url());

    BOOST_TEST_CONTEXT(boost::algorithm::join(report.faults(), "\n")) {
        BOOST_TEST(report.fault_count() == 3U);
        const std::string all = boost::algorithm::join(report.faults(), "\n");
        BOOST_TEST(all.find("event_key is missing") != std::string::npos);
        BOOST_TEST(
            all.find("stream 'orders': 2 events are missing, starting at sequence number 6") !=
            std::string::npos
        );
        BOOST_TEST(all.find("consumer 'billing' has offset 99") != std::string::npos);
    }
}

BOOST_DATA_TEST_CASE(an_export_can_be_of_some_streams, engines(), engine) {
    const auto source = engine.make_storage();
    fill(source->url());
    const auto target = engine.make_storage();

    const auto report = import_text(exported(source->url(), "orders "), target->url());

    BOOST_TEST(report.streams == 1U);
}

BOOST_DATA_TEST_CASE(each_stream_has_a_new_epoch_after_a_restore, engines(), engine) {
    const auto storage = engine.make_storage();
    fill(storage->url());

    BOOST_TEST(store::renew_epochs(storage->url()) == 3);

    store_fixture opened(storage->url());
    for (const char* stream : {"orders", "trimmed"})
        BOOST_TEST(store::is_renewed(opened.info(stream)->bounds.epoch));
}

BOOST_DATA_TEST_CASE(a_job_ends_when_its_watch_says_so, engines(), engine) {
    const auto storage = engine.make_storage();
    fill(storage->url());
    store::export_options options;
    options.watch = [](const store::job_progress&) { return false; };
    std::ostringstream text;

    BOOST_TEST(fails_with(errc::closed, [&] { store::export_store(storage->url(), text, options); })
    );
}

BOOST_AUTO_TEST_SUITE_END()
