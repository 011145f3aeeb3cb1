#include "store/common/worker.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/test/unit_test.hpp>

#include <atomic>
#include <future>
#include <optional>
#include <thread>

namespace asio = boost::asio;
namespace store = streamld::store;

namespace {

/// A post that goes on after its task has run, as when its thread is descheduled.
struct lingering_post {
    std::atomic<bool> may_return{false};
    std::atomic<bool> has_returned{false};
    bool was_over_in_time = false;
};

struct lingering_executor {
    asio::io_context* loop;
    lingering_post* post;

    bool operator==(const lingering_executor&) const noexcept = default;

    [[nodiscard]] asio::execution_context& query(asio::execution::context_t) const noexcept {
        return *loop;
    }

    static constexpr auto query(asio::execution::blocking_t) noexcept {
        return asio::execution::blocking.never;
    }

    template <class Task>
    void execute(Task task) const {
        asio::post(*loop, std::move(task));
        post->may_return.wait(false);
        post->has_returned = true;
    }
};

/// The newest service of a loop is the first to be shut down, and the first to be freed.
class loop_end_probe final : public asio::execution_context::service {
public:
    using key_type = loop_end_probe;

    loop_end_probe(asio::execution_context& loop, lingering_post* post)
        : service(loop), post_(post) {}

    ~loop_end_probe() override { post_->was_over_in_time = post_->has_returned; }

private:
    // Asio calls this twice.
    void shutdown() override {
        post_->may_return = true;
        post_->may_return.notify_all();
    }

    lingering_post* post_;
};

class empty_answer final : public store::answer {
public:
    explicit empty_answer(lingering_executor where) : where_(where) {}

    [[nodiscard]] const asio::any_io_executor& where() const override { return where_; }

    void deliver() override {}

private:
    asio::any_io_executor where_;
};

/// Another thread answers with `give`, and the loop is destroyed as soon as the answer has come.
template <class Give>
bool is_post_over_before_the_loop_is_freed(Give give) {
    lingering_post post;
    std::optional<asio::io_context> loop{std::in_place};
    auto work = asio::make_work_guard(*loop);
    const std::jthread giver(
        give, std::make_unique<empty_answer>(lingering_executor{&*loop, &post})
    );

    loop->run_one();
    work.reset();
    asio::make_service<loop_end_probe>(*loop, &post);
    loop.reset();
    return post.was_over_in_time;
}

/// The start answers at once, and returns only when the pool has run a task behind the answer.
asio::awaitable<bool> is_start_over_before_the_caller_goes_on(asio::thread_pool& pool) {
    const auto has_returned = std::make_shared<std::atomic<bool>>(false);
    auto start = [&pool, has_returned](store::completion<store::nothing> done) {
        done.succeed({});
        asio::post(pool, asio::use_future).wait();
        *has_returned = true;
    };
    co_await store::await_completion<store::nothing>(std::move(start));
    co_return has_returned->load();
}

} // namespace

BOOST_AUTO_TEST_SUITE(store_worker)

BOOST_AUTO_TEST_CASE(a_loop_may_go_as_soon_as_it_has_its_answer) {
    const auto give = [](std::unique_ptr<store::answer> next) {
        store::answers_together::give(std::move(next));
    };
    BOOST_TEST(is_post_over_before_the_loop_is_freed(give));
}

BOOST_AUTO_TEST_CASE(a_loop_may_go_as_soon_as_it_has_the_answers_of_a_batch) {
    const auto give = [](std::unique_ptr<store::answer> next) {
        const store::answers_together batch;
        store::answers_together::give(std::move(next));
    };
    BOOST_TEST(is_post_over_before_the_loop_is_freed(give));
}

BOOST_AUTO_TEST_CASE(a_caller_on_a_pool_goes_on_only_when_its_call_has_been_made) {
    asio::thread_pool pool(3);
    for (int round = 0; round < 100; ++round) {
        auto call = is_start_over_before_the_caller_goes_on(pool);
        BOOST_TEST_REQUIRE(asio::co_spawn(pool, std::move(call), asio::use_future).get());
    }
    pool.join();
}

BOOST_AUTO_TEST_SUITE_END()
