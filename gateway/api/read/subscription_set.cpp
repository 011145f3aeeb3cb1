#include "api/read/subscription_set.hpp"

namespace streamld::api {

class subscription_set::task final : public resident {
public:
    task(subscription_set& set, opened_read opened, std::unique_ptr<sink> output, std::string ref)
        : set_(set), entry_(make_entry(std::move(opened), std::move(output), std::move(ref))) {
        set_.entries_.push_back(&entry_);
    }

    ~task() override { std::erase(set_.entries_, &entry_); }

    boost::asio::awaitable<bool> work() override {
        std::optional<ending> ended;
        try {
            ended = co_await entry_.read.source().advance();
        } catch (...) {
            set_.on_end_(entry_, ending::store_failed);
            throw;
        }
        if (ended) set_.on_end_(entry_, *ended);
        co_return !ended;
    }

    [[nodiscard]] wakeup& wake() noexcept override { return entry_.read.source().wake(); }

    void cancel() noexcept override { entry_.read.source().stop(ending::shutdown); }

private:
    entry make_entry(opened_read opened, std::unique_ptr<sink> output, std::string ref) {
        sink& target = *output;
        return {
            set_.next_number_++,
            std::move(ref),
            std::move(output),
            {set_.shard_, set_.client_, std::move(opened), target}};
    }

    subscription_set& set_;
    entry entry_;
};

void subscription_set::add(opened_read opened, std::unique_ptr<sink> output, std::string ref_json) {
    auto added =
        std::make_unique<task>(*this, std::move(opened), std::move(output), std::move(ref_json));
    tasks_.keep("subscription", std::move(added));
}

void subscription_set::remove_if(ending why, const std::function<bool(const entry&)>& matches) {
    std::erase_if(entries_, [&](const entry* one) {
        if (!matches(*one)) return false;
        one->read.source().stop(why);
        return true;
    });
}

void subscription_set::stop_all(ending why) noexcept {
    for (const entry* one : entries_)
        one->read.source().stop(why);
}

void subscription_set::report_positions() {
    for (const entry* one : entries_)
        one->read.source().report_position();
}

} // namespace streamld::api
