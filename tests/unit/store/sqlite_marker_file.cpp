#include "store/sqlite/watch/marker_file.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <sys/stat.h>
#include <system_error>

using streamld::store::sqlite::marker_file;
using streamld::store::sqlite::marker_state;
using streamld::store::sqlite::read_marker;
using streamld::store::sqlite::write_marker;
using streamld::tests::temp_dir;

namespace fs = std::filesystem;

namespace {

/// In milliseconds; 0 if the file system does not report it.
std::int64_t birth_of(const std::string& path) {
    struct statx found {};

    BOOST_TEST_REQUIRE(::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &found) == 0);
    if ((found.stx_mask & STATX_BTIME) == 0) return 0;
    return found.stx_btime.tv_sec * 1000 + found.stx_btime.tv_nsec / 1'000'000;
}

struct marked_store {
    marked_store() {
        fs::create_directory(folder);
        std::ofstream(store) << "";
        write_marker(store, written, false);
    }

    [[nodiscard]] bool has_state(marker_state state) const {
        return read_marker(store).state == state;
    }

    /// Birth times are coarse, so this repeats until the copy has another one.
    [[nodiscard]] std::string copy_marker() const {
        std::string copy = directory.file("copy");
        do {
            fs::remove(copy);
            fs::copy_file(path, copy);
        } while (birth_of(copy) == birth_of(path));
        return copy;
    }

    temp_dir directory;
    std::string folder = directory.file("data");
    std::string store = folder + "/store.db";
    std::string path = store + "-seen";
    marker_file written{
        .id = "0123456789abcdef",
        .publish = {(std::int64_t{3} << 32) + 7, "a \"b\" \\ \u00e9", "e", 5, 1'800'000'000}};
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_marker_file, marked_store)

BOOST_AUTO_TEST_CASE(a_marker_is_read_as_it_was_written) {
    for (const marker_file& marker : {written, marker_file{.id = "of-an-empty-store"}}) {
        write_marker(store, marker, true);

        const marker_file found = read_marker(store);

        BOOST_TEST((found.state == marker_state::original));
        BOOST_TEST(found.id == marker.id);
        BOOST_TEST(found.publish.change == marker.publish.change);
        BOOST_TEST(found.publish.stream == marker.publish.stream);
        BOOST_TEST(found.publish.epoch == marker.publish.epoch);
        BOOST_TEST(found.publish.head == marker.publish.head);
        BOOST_TEST(found.publish.created_at == marker.publish.created_at);
    }
}

BOOST_AUTO_TEST_CASE(a_marker_stays_original_after_a_chmod_and_the_renaming_of_its_directory) {
    fs::permissions(path, fs::perms::owner_read);
    fs::rename(folder, folder + "2");

    BOOST_TEST((read_marker(folder + "2/store.db").state == marker_state::original));
    BOOST_TEST(has_state(marker_state::missing));
}

BOOST_AUTO_TEST_CASE(a_copy_is_recognized_until_the_next_write) {
    if (birth_of(path) == 0) return;
    fs::rename(copy_marker(), path);

    BOOST_TEST(has_state(marker_state::copied));
    BOOST_TEST(read_marker(store).publish.change == written.publish.change);

    write_marker(store, written, false);
    BOOST_TEST(has_state(marker_state::original));
}

BOOST_AUTO_TEST_CASE(an_earlier_marker_that_is_copied_over_the_file_is_recognized) {
    if (birth_of(path) == 0) return;
    const std::string backup = copy_marker();
    write_marker(store, written, false);

    fs::copy_file(backup, path, fs::copy_options::overwrite_existing);

    BOOST_TEST(has_state(marker_state::copied));
}

BOOST_AUTO_TEST_CASE(an_incomplete_marker_is_unreadable_and_names_no_publish) {
    for (auto size = fs::file_size(path); size > 0; --size) {
        fs::resize_file(path, size - 1);
        BOOST_TEST(has_state(marker_state::unreadable), size - 1 << " bytes");
        BOOST_TEST(read_marker(store).publish.change == 0);
    }
    fs::resize_file(path, 100);
    BOOST_TEST(has_state(marker_state::unreadable));
}

BOOST_AUTO_TEST_CASE(a_failed_write_throws_and_leaves_no_temporary_file) {
    fs::remove(path);
    fs::create_directory(path);

    BOOST_CHECK_THROW(write_marker(store, written, false), std::system_error);

    BOOST_TEST(has_state(marker_state::unreadable));
    BOOST_TEST(std::distance(fs::directory_iterator(folder), {}) == 2);
}

BOOST_AUTO_TEST_CASE(a_marker_has_the_permissions_of_the_database) {
    for (const auto mode : {fs::perms{0600}, fs::perms{0664}}) {
        fs::permissions(store, mode);

        write_marker(store, written, false);

        BOOST_TEST((fs::status(path).permissions() == mode));
    }
}

BOOST_AUTO_TEST_SUITE_END()
