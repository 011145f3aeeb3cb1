#include "store/common/trouble.hpp"

#include "support/store_fixture.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::errc;
using streamld::store::error;
using streamld::store::trouble_report;

BOOST_AUTO_TEST_SUITE(store_trouble)

BOOST_AUTO_TEST_CASE(trouble_that_lasts_is_told_again_only_where_that_is_asked_for) {
    const error away(errc::unavailable, "away");
    for (const bool reminds : {false, true}) {
        streamld::tests::recording_observer observer;
        trouble_report report =
            reminds ? trouble_report(observer, "recovered", std::chrono::milliseconds(0))
                    : trouble_report(observer, "recovered");

        for (int i = 0; i < 3; ++i)
            report.raise(away);
        report.clear();
        report.clear();

        BOOST_TEST(observer.troubles().size() == (reminds ? 4U : 2U));
        BOOST_TEST(!observer.troubles().back());
    }
}

BOOST_AUTO_TEST_SUITE_END()
