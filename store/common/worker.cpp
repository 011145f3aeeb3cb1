#include "store/common/worker.hpp"

#include <boost/asio/execution_context.hpp>
#include <boost/asio/query.hpp>

#include <algorithm>
#include <atomic>

namespace streamld::store {

namespace {

thread_local answers_together* batch_here = nullptr;

/// Asio's post still touches the loop after its task can run there, and a caller may destroy its
/// loop as soon as it has its answer. So a loop's destructor waits here for the posts to return.
/// Outstanding work would not do: it holds back run(), but not a loop that is stopped or polled.
class posts_under_way final : public boost::asio::execution_context::service {
public:
    using key_type = posts_under_way;

    explicit posts_under_way(boost::asio::execution_context& loop) : service(loop) {}

    template <class Task>
    void post(boost::asio::any_io_executor& where, Task task) {
        const counted under_way(count_);
        // Goes before the count falls, since the last copy of a strand touches the loop, too.
        const auto own = std::move(where);
        boost::asio::post(own, std::move(task));
    }

private:
    struct counted {
        explicit counted(std::atomic<int>& among) noexcept : count(among) { ++count; }

        ~counted() { --count; }

        std::atomic<int>& count;
    };

    // It spins, since a notification would touch this object after the count has fallen.
    void shutdown() override {
        while (count_ > 0)
            std::this_thread::yield();
    }

    std::atomic<int> count_{0};
};

template <class Task>
void post_to_caller(boost::asio::any_io_executor where, Task task) {
    auto& loop = boost::asio::query(where, boost::asio::execution::context);
    boost::asio::use_service<posts_under_way>(loop).post(where, std::move(task));
}

} // namespace

answers_together::answers_together() noexcept : outer_(std::exchange(batch_here, this)) {}

answers_together::~answers_together() {
    batch_here = outer_;
    for (destination& one : destinations_) {
        post_to_caller(std::move(one.where), [answers = std::move(one.answers)]() mutable {
            for (auto& next : answers) {
                next->deliver();
                next.reset();
            }
        });
    }
}

[[gnu::flatten]] void answers_together::give(std::unique_ptr<answer> next) {
    if (batch_here == nullptr) {
        auto where = next->where();
        post_to_caller(std::move(where), [next = std::move(next)] { next->deliver(); });
        return;
    }
    const auto& where = next->where();
    auto& all = batch_here->destinations_;
    const auto at = std::find_if(all.begin(), all.end(), [&where](const destination& one) {
        return one.where == where;
    });
    destination& to = at != all.end() ? *at : all.emplace_back(destination{where, {}});
    to.answers.push_back(std::move(next));
}

} // namespace streamld::store
