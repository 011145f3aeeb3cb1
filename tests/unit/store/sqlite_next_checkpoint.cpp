#include "store/sqlite/file/next_checkpoint.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::sqlite::checkpoint_kind;
using streamld::store::sqlite::log_limits;
using streamld::store::sqlite::log_state;
using streamld::store::sqlite::next_checkpoint;

namespace {

struct log_fixture {
    log_fixture() {
        limits.small = 4;
        limits.kept = 16;
        limits.longest = 64;
    }

    /// The next one when a passive checkpoint has left so much in use.
    [[nodiscard]] checkpoint_kind behind_passive(std::uint64_t used) {
        log.used = used;
        return next_checkpoint(log, limits);
    }

    log_limits limits;
    log_state log;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_next_checkpoint, log_fixture)

BOOST_AUTO_TEST_CASE(writer_that_asks_gets_a_passive_one) {
    BOOST_TEST((next_checkpoint(log, limits) == checkpoint_kind::passive));
}

BOOST_AUTO_TEST_CASE(idle_log_is_left_alone_when_it_is_small_or_settled) {
    log.is_idle = true;
    log.size = 4;
    BOOST_TEST((next_checkpoint(log, limits) == checkpoint_kind::none));

    log.size = 5;
    BOOST_TEST((next_checkpoint(log, limits) == checkpoint_kind::passive));
    log.settled_size = 5;
    BOOST_TEST((next_checkpoint(log, limits) == checkpoint_kind::none));
}

BOOST_AUTO_TEST_CASE(resting_pages_are_copied_once_even_if_the_log_is_small_and_settled) {
    log.is_idle = log.has_resting_pages = true;
    log.size = log.settled_size = 1;

    BOOST_TEST((next_checkpoint(log, limits) == checkpoint_kind::passive));
    BOOST_TEST((behind_passive(1) == checkpoint_kind::none));
}

BOOST_AUTO_TEST_CASE(log_in_use_beyond_its_share_starts_over) {
    log.size = 20;

    BOOST_TEST((behind_passive(16) == checkpoint_kind::none));
    BOOST_TEST((behind_passive(17) == checkpoint_kind::restart));
}

BOOST_AUTO_TEST_CASE(file_shrinks_when_it_is_long_or_rests) {
    log.size = 33;
    BOOST_TEST((behind_passive(0) == checkpoint_kind::truncate));

    log.size = 17;
    BOOST_TEST((behind_passive(0) == checkpoint_kind::none));
    log.is_idle = true;
    BOOST_TEST((behind_passive(0) == checkpoint_kind::truncate));
}

BOOST_AUTO_TEST_SUITE_END()
