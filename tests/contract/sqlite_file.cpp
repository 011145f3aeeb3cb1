// engines: sqlite

// The file: whose it is, whether it is still the same, what a crash leaves, how large the log gets,
// a full disk.

#include "support/commands.hpp"
#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sys/stat.h>
#include <thread>

using streamld::store::errc;
using streamld::store::offset_t;
using streamld::store::open_options;
using streamld::tests::fails_with;
using streamld::tests::in_time;
using streamld::tests::needs_command;
using streamld::tests::plain_sqlite;
using streamld::tests::run_command;
using streamld::tests::store_fixture;
using streamld::tests::temp_dir;

namespace {

struct fresh_file {
    temp_dir directory;
    std::string path = directory.file("store.db");

    void open_and_close() { store_fixture opened("sqlite:" + path); }

    [[nodiscard]] bool is_refused() {
        return fails_with(errc::foreign, [&] { open_and_close(); });
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_file, fresh_file)

// ---------------------------------------------------------------- whose it is

BOOST_AUTO_TEST_CASE(urls_of_all_forms_open_the_same_file) {
    store_fixture("sqlite:" + path).publish("a", "1");

    BOOST_TEST(store_fixture("sqlite://" + path).publish("a", "2") == 2);
    BOOST_TEST(store_fixture(path).publish("a", "3") == 3);
    BOOST_TEST(fails_with(errc::foreign, [] { store_fixture opened("sqlite:"); }));
    BOOST_TEST(fails_with(errc::foreign, [] { store_fixture opened("sqlite::memory:"); }));
}

BOOST_AUTO_TEST_CASE(text_file_is_refused_and_untouched) {
    const std::string text(5000, 'x');
    std::ofstream(path) << text;

    BOOST_TEST(is_refused());

    BOOST_TEST(std::filesystem::file_size(path) == text.size());
}

BOOST_AUTO_TEST_CASE(own_application_database_is_shared_and_keeps_its_marks) {
    plain_sqlite(path).run(
        "PRAGMA user_version = 9; CREATE TABLE ours (x); INSERT INTO ours VALUES (1)"
    );

    store_fixture(path).publish("a", "1");

    plain_sqlite after(path);
    BOOST_TEST(after.value("PRAGMA user_version") == "9");
    BOOST_TEST(after.value("PRAGMA application_id") == "0");
    BOOST_TEST(after.value("SELECT x FROM ours") == "1");
}

BOOST_AUTO_TEST_CASE(new_database_is_for_the_group_as_far_as_the_umask_lets_it) {
    const mode_t before = ::umask(0007);
    store_fixture opened("sqlite:" + path);
    opened.publish("a", "1");
    ::umask(before);

    for (const char* ending : {"", "-wal", "-shm"}) {
        const auto rights = std::filesystem::status(path + ending).permissions();
        BOOST_TEST(static_cast<unsigned>(rights) == 0660U, "of the file" << ending);
    }
}

BOOST_AUTO_TEST_CASE(utf16_database_is_refused) {
    plain_sqlite(path).run("PRAGMA encoding = 'UTF-16le'; CREATE TABLE ours (x)");

    BOOST_TEST(is_refused());
}

BOOST_AUTO_TEST_CASE(newer_schema_is_refused_with_both_versions) {
    open_and_close();
    plain_sqlite(path).run("UPDATE streamld_meta SET value = 99 WHERE key = 'schema_version'");

    try {
        open_and_close();
        BOOST_ERROR("opened a newer schema");
    } catch (const streamld::store::error& fault) {
        BOOST_CHECK(fault.which() == errc::foreign);
        BOOST_TEST(fault.detail().find("99") != std::string::npos);
    }
}

BOOST_AUTO_TEST_CASE(directory_that_is_not_there_is_unavailable) {
    BOOST_TEST(fails_with(errc::unavailable, [&] {
        store_fixture opened("sqlite:" + directory.file("no/store.db"));
    }));
}

BOOST_AUTO_TEST_CASE(path_that_leads_to_no_file_is_explained) {
    const auto detail_of = [](const std::string& url) {
        try {
            store_fixture opened(url);
        } catch (const streamld::store::error& fault) {
            return fault.detail();
        }
        return std::string();
    };
    const std::string folder = directory.file("folder");
    std::filesystem::create_directory(folder);

    BOOST_TEST(detail_of("sqlite:" + folder).find("is a directory") != std::string::npos);
    BOOST_TEST(
        detail_of("sqlite:" + directory.file("no/store.db")).find("there is no directory") !=
        std::string::npos
    );
}

BOOST_AUTO_TEST_CASE(file_of_ours_is_marked) {
    open_and_close();

    plain_sqlite after(path);
    BOOST_TEST(after.value("PRAGMA application_id") != "0");
    BOOST_TEST(after.value("PRAGMA journal_mode") == "wal");
    BOOST_TEST(after.value("SELECT value FROM streamld_meta WHERE key = 'schema_version'") == "2");
}

// ---------------------------------------------------------------- still the same

BOOST_AUTO_TEST_CASE(replaced_file_stops_everything_and_is_reported) {
    open_options options;
    options.poll_interval = std::chrono::milliseconds(50);
    store_fixture store("sqlite:" + path, options);
    store.publish("a", "1");
    std::filesystem::rename(path, directory.file("moved.db"));
    std::ofstream(path) << "";

    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        const auto troubles = store.observer.troubles();
        return !troubles.empty() && troubles.front() == errc::foreign;
    }));

    BOOST_TEST(fails_with(errc::foreign, [&] { store.publish("a", "2"); }));
    BOOST_TEST(fails_with(errc::foreign, [&] { store.read_all("a"); }));
    BOOST_TEST(fails_with(errc::foreign, [&] { store.loop.await(store.engine().probe(in_time())); })
    );
    BOOST_TEST(std::filesystem::file_size(path) == 0U);
}

BOOST_AUTO_TEST_CASE(write_into_a_removed_file_is_not_acknowledged) {
    open_options options;
    options.poll_interval = std::chrono::minutes(5);
    store_fixture store("sqlite:" + path, options);
    store.publish("a", "1");

    std::filesystem::remove(path);

    BOOST_TEST(fails_with(errc::foreign, [&] { store.publish("a", "2"); }));
}

BOOST_AUTO_TEST_CASE(damaged_page_is_reported_and_ends_readiness) {
    const std::string payload = "\"" + std::string(100'000, 'x') + "\"";
    {
        store_fixture whole(path);
        for (int i = 0; i < 8; ++i)
            whole.publish("a", payload);
    }
    {
        const std::streamoff middle =
            4096 * (static_cast<std::streamoff>(std::filesystem::file_size(path)) / 4096 / 2);
        std::fstream damaged(path, std::ios::in | std::ios::out | std::ios::binary);
        damaged.seekp(middle);
        damaged << std::string(4096, '\xAA');
    }
    store_fixture store(path);

    BOOST_TEST(fails_with(errc::corrupt, [&] { store.read_all("a"); }));

    BOOST_TEST(!store.observer.troubles().empty());
    BOOST_TEST(fails_with(errc::corrupt, [&] { store.loop.await(store.engine().probe(in_time())); })
    );
}

// ---------------------------------------------------------------- trimmed rows

BOOST_AUTO_TEST_CASE(rows_that_a_crash_left_behind_a_trim_go_at_the_next_open) {
    {
        store_fixture store("sqlite:" + path);
        for (int i = 0; i < 3; ++i)
            store.publish_many("a", 1000);
        store.publish_many("b", 5);
    }
    plain_sqlite client(path);
    client.run("UPDATE streamld_stream SET horizon = 2990 WHERE name = 'a'");

    store_fixture store("sqlite:" + path);

    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return client.value("SELECT count(*) FROM streamld_event") == "15";
    }));
    BOOST_TEST(store.read_all("a").events.size() == 10U);
}

BOOST_AUTO_TEST_CASE(trimmed_rows_are_deleted_in_the_background) {
    store_fixture store("sqlite:" + path);
    for (int i = 0; i < 3; ++i)
        store.publish_many("a", 1000);
    plain_sqlite client(path);

    store.trim("a", 2999);

    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return client.value("SELECT count(*) FROM streamld_event") == "1";
    }));
}

BOOST_AUTO_TEST_CASE(trimmed_rows_go_after_the_lock_was_held) {
    open_options options;
    options.busy_timeout = std::chrono::milliseconds(100);
    store_fixture(path).publish_many("a", 1000);
    plain_sqlite client(path);
    client.run("UPDATE streamld_stream SET horizon = 1000 WHERE name = 'a'; BEGIN IMMEDIATE");

    store_fixture store("sqlite:" + path, options);
    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        const auto troubles = store.observer.troubles();
        return !troubles.empty() && troubles.back() == errc::busy;
    }));
    client.run("COMMIT");

    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return client.value("SELECT count(*) FROM streamld_event") == "0";
    }));
}

BOOST_AUTO_TEST_CASE(old_tokens_go_with_their_events_and_young_ones_stay) {
    store_fixture store("sqlite:" + path);
    plain_sqlite client(path);
    for (const char* token : {"old", "young", "kept"}) {
        auto request = streamld::tests::one_event("a", "1");
        request.idempotency_key = token;
        store.append(std::move(request));
    }
    client.run(
        "UPDATE streamld_idempotency SET created_at = created_at - 90000 WHERE token <> 'young'"
    );

    store.trim("a", 2);

    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return client.value("SELECT group_concat(token) FROM (SELECT token FROM "
                            "streamld_idempotency ORDER BY token)") == "kept,young";
    }));
}

// ---------------------------------------------------------------- the log

BOOST_AUTO_TEST_CASE(log_stays_bounded_under_overlapping_readers) {
    open_options options;
    options.wal_bytes_max = std::size_t{8} << 20;
    store_fixture store("sqlite:" + path, options);
    std::atomic<bool> is_over{false};
    std::vector<std::thread> readers;
    for (int i = 0; i < 2; ++i) {
        readers.emplace_back([&] {
            streamld::tests::run_loop loop;
            while (!is_over.load()) {
                streamld::store::read_request request;
                request.stream = "a";
                loop.await(store.engine().read(std::move(request), in_time()));
            }
        });
    }
    // How soon it starts over is the machine's affair: a reader that is not let run keeps its place
    // in the log.
    const auto is_short = [&] {
        return store.engine().figures().log_bytes <= options.wal_bytes_max;
    };
    const std::string payload = "\"" + std::string(16'000, 'x') + "\"";
    bool is_bounded = true;
    for (int i = 0; i < 200 && is_bounded; ++i) {
        streamld::store::append_request request;
        request.stream = "a";
        for (int k = 0; k < 16; ++k)
            request.events.emplace_back(payload);
        store.append(std::move(request));
        const bool is_long = store.engine().figures().log_bytes > 2 * options.wal_bytes_max;
        if (is_long) is_bounded = store.observer.wait(std::chrono::seconds(30), is_short);
    }
    is_over.store(true);
    for (auto& reader : readers)
        reader.join();

    BOOST_TEST(is_bounded);
    BOOST_TEST(store.engine().figures().store_bytes > (std::uint64_t{40} << 20));
    BOOST_TEST(store.observer.wait(std::chrono::seconds(30), is_short));
}

BOOST_AUTO_TEST_CASE(log_is_empty_after_close) {
    open_and_close();

    BOOST_TEST(
        (!std::filesystem::exists(path + "-wal") || std::filesystem::file_size(path + "-wal") == 0)
    );
}

// ---------------------------------------------------------------- other holders of the lock

BOOST_AUTO_TEST_CASE(publish_behind_a_held_lock_meets_its_deadline_and_recovers) {
    store_fixture store("sqlite:" + path);
    store.publish("a", "1");
    plain_sqlite client(path);
    client.run("BEGIN IMMEDIATE");
    const auto soon = std::chrono::steady_clock::now() + std::chrono::milliseconds(200);

    BOOST_TEST(fails_with(errc::busy, [&] {
        store.loop.await(store.engine().append(streamld::tests::one_event("a", "2"), soon));
    }));
    client.run("COMMIT");

    BOOST_TEST(store.publish("a", "2") == 2);
    BOOST_TEST(store.read_all("a").events.size() == 2U);
}

// ---------------------------------------------------------------- no space

#ifdef __linux__
BOOST_AUTO_TEST_CASE(
    full_disk_refuses_publishes_and_recovers_by_itself,
    *needs_command("unshare --mount mount -t tmpfs none /mnt")
) {
    const std::string mounted = directory.file("small");
    std::filesystem::create_directory(mounted);
    const auto mount = run_command("mount -t tmpfs -o size=4m none '" + mounted + "'");
    BOOST_TEST_REQUIRE(mount.status == 0, mount.output);
    {
        store_fixture store("sqlite:" + mounted + "/store.db");
        const std::string payload = "\"" + std::string(50'000, 'x') + "\"";
        offset_t acknowledged = 0;
        errc refusal{};
        try {
            for (int i = 0; i < 1000; ++i)
                acknowledged = store.publish("a", payload);
        } catch (const streamld::store::error& fault) {
            refusal = fault.which();
        }
        BOOST_CHECK(refusal == errc::full);
        BOOST_TEST(store.read_all("a").events.size() == static_cast<std::size_t>(acknowledged));
        BOOST_TEST(fails_with(errc::full, [&] { store.publish("a", payload); }));
        BOOST_TEST(fails_with(errc::full, [&] {
            store.loop.await(store.engine().probe(in_time()));
        }));

        run_command("mount -o remount,size=32m '" + mounted + "'");

        BOOST_TEST(store.publish("a", payload) == acknowledged + 1);
        BOOST_TEST(!store.observer.troubles().empty());
        BOOST_CHECK(!store.observer.troubles().back().failed());
        store.loop.await(store.engine().probe(in_time()));
    }
    run_command("umount '" + mounted + "'");
}

BOOST_AUTO_TEST_CASE(
    trim_on_a_full_disk_makes_room, *needs_command("unshare --mount mount -t tmpfs none /mnt")
) {
    const std::string mounted = directory.file("small");
    std::filesystem::create_directory(mounted);
    const auto mount = run_command("mount -t tmpfs -o size=32m none '" + mounted + "'");
    BOOST_TEST_REQUIRE(mount.status == 0, mount.output);
    {
        store_fixture store("sqlite:" + mounted + "/store.db");
        const std::string payload = "\"" + std::string(50'000, 'x') + "\"";
        const auto is_done = [](const std::function<void()>& act) {
            return !fails_with(errc::full, act);
        };
        offset_t head = 0;
        while (is_done([&] { head = store.publish("a", payload); })) {
        }

        // Once the log is copied, which takes a second at most.
        BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
            return is_done([&] { store.trim("a", head - 1); });
        }));

        BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
            return is_done([&] { store.publish("a", payload); });
        }));
        BOOST_TEST(store.read_all("a", head).offsets() == std::vector<offset_t>{head + 1});
    }
    run_command("umount '" + mounted + "'");
}
#endif

BOOST_AUTO_TEST_CASE(trim_of_large_events_keeps_the_log_short) {
    constexpr int events = 40;
    {
        store_fixture store("sqlite:" + path);
        for (int i = 0; i < events; ++i) {
            auto request = streamld::tests::one_event("a", std::string(std::size_t{1} << 20, 'x'));
            request.content_type = "text/plain";
            store.append(std::move(request));
        }
    }
    store_fixture store("sqlite:" + path);
    plain_sqlite onlooker(path);
    std::uint64_t longest = 0;

    store.trim("a", events);
    store.loop.until([&] {
        longest = std::max(longest, store.engine().figures().log_bytes);
        return onlooker.value("SELECT count(*) FROM streamld_event") == "0";
    });

    BOOST_TEST(longest < std::uint64_t{32} << 20);
}

BOOST_AUTO_TEST_SUITE_END()
