#include "store/errors.hpp"
#include "store/sqlite/admin/file_copy.hpp"
#include "store/sqlite/admin/restore.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <filesystem>

using streamld::store::errc;
using streamld::store::error;
using streamld::store::job_progress;
using streamld::store::sqlite::copy_store;
using streamld::store::sqlite::restore_store;
using streamld::tests::store_fixture;
using streamld::tests::temp_dir;

namespace {

/// Large enough that each part of a restore takes several steps.
struct store_and_backup {
    store_and_backup() {
        {
            store_fixture filled(store);
            for (int number = 0; number < 6; ++number)
                filled.publish("s", '"' + std::string(std::size_t{1} << 20, 'x') + '"');
        }
        copy_store(store, backup, false, {});
    }

    /// Whether the restore was stopped before it was done.
    [[nodiscard]] bool is_stopped_at(int step) const {
        int steps = 0;
        const auto watch = [&](const job_progress& /*now*/) { return steps++ != step; };
        try {
            restore_store(store, backup, store + ".kept", watch);
        } catch (const error& fault) {
            if (fault.which() != errc::closed) throw;
            return true;
        }
        return false;
    }

    [[nodiscard]] std::ptrdiff_t count_files() const {
        return std::distance(std::filesystem::directory_iterator(directory.path()), {});
    }

    temp_dir directory;
    std::string store = directory.file("store.db");
    std::string backup = directory.file("copy.db");
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_restore, store_and_backup)

BOOST_AUTO_TEST_CASE(one_that_is_stopped_leaves_no_files) {
    const std::ptrdiff_t before = count_files();
    int step = 0;
    for (; is_stopped_at(step); ++step)
        BOOST_TEST(count_files() == before, "stopped at step " << step);

    BOOST_TEST(step >= 3);
    BOOST_TEST(count_files() == before + 1);
}

BOOST_AUTO_TEST_SUITE_END()
