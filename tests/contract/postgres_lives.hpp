#pragma once
// An engine and two other programs on one database, for the suites about deletions and the journal.

#include "contract/life_verbs.hpp"
#include "support/plain_postgres.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace streamld::tests::life {

struct three_on_postgres {
    static store::open_options looking_often() {
        store::open_options options;
        options.poll_interval = std::chrono::milliseconds(20);
        return options;
    }

    /// For what nobody announces.
    bool comes_true(const std::function<bool()>& condition) const {
        const auto until = std::chrono::steady_clock::now() + std::chrono::minutes(1);
        while (!condition()) {
            if (std::chrono::steady_clock::now() > until) return false;
            served.observer.wait(std::chrono::milliseconds(10), [] { return false; });
        }
        return true;
    }

    bool comes_true(const std::string& sql) {
        return comes_true([&] { return client.value("SELECT " + sql) == "t"; });
    }

    std::unique_ptr<test_storage> storage = engines().back().make_storage();
    const std::string url = storage->url();
    store_fixture served{url, looking_often()};
    plain_postgres client{url};
    plain_postgres other{url};
};

} // namespace streamld::tests::life
