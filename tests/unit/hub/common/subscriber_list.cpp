#include "hub/common/subscriber_list.hpp"

#include "support/gateway/shard_loop.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <memory>
#include <random>
#include <vector>

using streamld::subscriber_list;
using streamld::turn;

namespace {

struct audience;

/// Copies the audience's head whenever it is woken.
struct listener final : streamld::wakeup::waiter {
    explicit listener(audience& all);

    void complete(boost::system::error_code /*error*/) override {}

    audience& owner;
    subscriber_list::member member;
    int seen;
    bool was_sliced = false;
};

struct audience {
    streamld::tests::shard_loop shard;
    streamld::sink output;
    subscriber_list list;
    std::vector<std::unique_ptr<listener>> created;
    std::vector<listener*> listed;
    int head = 0;

    ~audience() {
        for (const auto& each : created) {
            each->member.handle_first(nullptr, nullptr);
            each->member.notify();
        }
        shard.settle();
    }

    void add(std::size_t count) {
        for (; count > 0; --count) {
            listed.push_back(created.emplace_back(std::make_unique<listener>(*this)).get());
            list.add(listed.back()->member, output);
        }
    }

    void remove(std::size_t index) {
        list.remove(listed[index]->member);
        listed[index] = listed.back();
        listed.pop_back();
    }

    void publish() {
        ++head;
        list.notify_all();
    }

    [[nodiscard]] auto behind() const {
        return std::ranges::count_if(listed, [this](const listener* each) {
            return each->seen < head;
        });
    }

    /// Calls `act` after the first step of the pass, and then finishes the pass.
    template <class Act>
    void during_the_pass(Act act) {
        turn::task task([](void* self) noexcept { (*static_cast<Act*>(self))(); }, &act);
        shard.shard_turn.in_slice(task);
        shard.settle();
    }
};

listener::listener(audience& all) : owner(all), member(all.shard.shard_turn), seen(all.head) {
    const auto copy_head = [](void* self) {
        auto& own = *static_cast<listener*>(self);
        own.seen = own.owner.head;
        own.was_sliced = own.member.owner().is_in_slice();
        return true;
    };
    member.handle_first(copy_head, this);
    member.wait_with(*this);
}

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_common_subscriber_list, audience)

BOOST_AUTO_TEST_CASE(only_a_long_list_is_sliced) {
    for (const bool is_long : {false, true}) {
        add(is_long ? 100 : 3);
        publish();
        BOOST_TEST(behind() == std::ssize(listed));
        shard.settle();
        BOOST_TEST(behind() == 0);
        BOOST_TEST(listed.front()->was_sliced == is_long);
    }
}

BOOST_AUTO_TEST_CASE(nobody_is_skipped_if_the_list_changes_during_a_pass) {
    std::minstd_rand random(38);
    for (int round = 0; round < 40; ++round) {
        add(2500 - listed.size());
        publish();
        during_the_pass([&] {
            BOOST_TEST(behind() > 0);
            for (auto left = 10 + random() % 2000; left > 0; --left)
                remove(random() % listed.size());
            add(random() % 10);
            if (random() % 3 == 0) publish();
        });
        BOOST_REQUIRE(behind() == 0);
    }
}

BOOST_AUTO_TEST_CASE(everybody_can_leave_during_a_pass) {
    add(2500);
    publish();
    during_the_pass([this] {
        publish();
        while (!listed.empty())
            remove(0);
    });
    BOOST_TEST(list.size() == 0U);
    BOOST_TEST(!shard.shard_turn.has_deferred_work());
}

BOOST_AUTO_TEST_CASE(a_flush_completes_the_current_pass_and_the_next) {
    add(2500);
    publish();
    during_the_pass([this] {
        publish();
        list.flush();
        BOOST_TEST(behind() == 0);
    });
}

BOOST_AUTO_TEST_SUITE_END()
