#include "store/store.hpp"

#include "store/common/nothrow.hpp"
#include "store/common/owned_events.hpp"
#include "store/common/read_verdict.hpp"
#include "store/common/validation.hpp"
#include "store/open/open_store.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <mutex>
#include <unordered_map>

namespace streamld::store {

namespace {

using boost::asio::awaitable;

constexpr std::chrono::milliseconds look_again{1000}; // A lost hint costs at most this.
constexpr std::size_t subscription_page = 256;

} // namespace

// Who waits for which stream. The engine's threads only ever post to the waiter's executor, and the
// timer that a waiter sleeps on is touched there alone: under a lock, since that may be a pool.
class event_store::impl final : public store_observer {
public:
    class waiter : public std::enable_shared_from_this<waiter> {
    public:
        explicit waiter(const boost::asio::any_io_executor& where) : timer_(where) {}

        /// Any thread, under the lock of the list: so its place, and with that the caller's loop,
        /// lasts until the post has returned.
        void wake() {
            auto task = [self = shared_from_this()] {
                const std::lock_guard lock(self->mutex_);
                self->is_awake_ = true;
                self->timer_.cancel();
            };
            boost::asio::post(timer_.get_executor(), std::move(task));
        }

        auto sleep(std::chrono::steady_clock::time_point until) {
            auto initiate = [this, until](auto handler) {
                const auto self = shared_from_this(); // The sleeper may go on before the unlock.
                const std::lock_guard lock(mutex_);
                timer_.expires_at(is_awake_ ? std::chrono::steady_clock::now() : until);
                timer_.async_wait(std::move(handler));
            };
            return boost::asio::async_initiate<decltype(nothrow), void(boost::system::error_code)>(
                std::move(initiate), nothrow
            );
        }

    private:
        std::mutex mutex_;
        boost::asio::steady_timer timer_;
        bool is_awake_ = false;
    };

    /// A place in the list of waiters for as long as it lives.
    class place {
    public:
        place(impl& owner, std::string stream, std::shared_ptr<waiter> who)
            : owner_(owner), stream_(std::move(stream)), who_(std::move(who)) {
            const std::lock_guard lock(owner_.mutex_);
            owner_.waiters_.emplace(stream_, who_);
        }

        place(const place&) = delete;
        place& operator=(const place&) = delete;

        ~place() {
            const std::lock_guard lock(owner_.mutex_);
            const auto [first, last] = owner_.waiters_.equal_range(stream_);
            const auto mine = std::find_if(first, last, [this](const auto& entry) {
                return entry.second == who_;
            });
            if (mine != last) owner_.waiters_.erase(mine);
        }

    private:
        impl& owner_;
        std::string stream_;
        std::shared_ptr<waiter> who_;
    };

    explicit impl(std::chrono::milliseconds timeout) : operation_timeout(timeout) {}

    void committed(std::span<const committed_append> appends) noexcept override {
        for (const auto& append : appends)
            wake(std::string(append.stream));
    }

    void grown(std::vector<grown_stream> streams) noexcept override {
        for (const auto& stream : streams)
            wake(stream.stream);
    }

    void look_at_all() noexcept override {
        const std::lock_guard lock(mutex_);
        for (const auto& [stream, who] : waiters_)
            who->wake();
    }

    void restored() noexcept override { look_at_all(); }

    [[nodiscard]] deadline_t deadline() const {
        return std::chrono::steady_clock::now() + operation_timeout;
    }

    const std::chrono::milliseconds operation_timeout;
    std::unique_ptr<backend> inner; // This and the next are set right after the construction.
    std::optional<engine> checked;

private:
    void wake(const std::string& stream) {
        const std::lock_guard lock(mutex_);
        const auto [first, last] = waiters_.equal_range(stream);
        for (auto entry = first; entry != last; ++entry)
            entry->second->wake();
    }

    std::mutex mutex_;
    std::unordered_multimap<std::string, std::shared_ptr<waiter>> waiters_;
};

namespace {

std::string_view reason_of(verdict judged) {
    switch (judged) {
    case verdict::ahead:
        return "the cursor is greater than the stream's head";
    case verdict::foreign:
        return "the stream was deleted, or the store was restored to an earlier state; subscribe "
               "again";
    case verdict::trimmed:
    case verdict::resolvable:
        break;
    }
    return "events after the cursor were trimmed or deleted";
}

} // namespace

// ---------------------------------------------------------------- subscription

subscription::subscription(
    event_store& owner, std::string stream, offset_t after, std::string epoch
)
    : store_(&owner), stream_(std::move(stream)), cursor_(after), epoch_(std::move(epoch)) {}

read_request subscription::next_request() const {
    read_request request;
    request.stream = stream_;
    request.after = cursor_;
    request.events_max = subscription_page;
    request.includes_kept = reads_table_;
    if (latest_.empty()) return request;
    const auto count = static_cast<std::ptrdiff_t>(std::min(latest_.size(), subscription_page));
    request.offsets.assign(latest_.rbegin(), latest_.rbegin() + count);
    request.through = request.offsets.back();
    return request;
}

// The cursor stands right before the next event to give, so a trim of skipped ones does no harm.
void subscription::move_behind(offset_t scanned) {
    while (!latest_.empty() && latest_.back() <= scanned)
        latest_.pop_back();
    cursor_ = latest_.empty() ? std::max(scanned, latest_through_) : latest_.back() - 1;
}

awaitable<std::vector<stream_event>> subscription::next(std::chrono::milliseconds wait) {
    const auto until = std::chrono::steady_clock::now() + wait;
    const auto where = co_await boost::asio::this_coro::executor;
    for (;;) {
        // In place before the look, so that a commit behind the look is not missed.
        const auto who = std::make_shared<event_store::impl::waiter>(where);
        const event_store::impl::place place(*store_->impl_, stream_, who);
        read_request request = next_request();
        const auto deadline = store_->impl_->deadline();
        const event_page page = co_await store_->raw().read(std::move(request), deadline);
        const reader_state reader{
            .kind = reads_table_ ? reader_kind::table : reader_kind::log,
            .position = cursor_,
            .latest_through = latest_through_,
            .epoch = epoch_,
            .deleted_head = epoch_.empty() ? cursor_ : 0};
        const verdict judged = judge_read(reader, page.bounds).gap;
        if (judged != verdict::resolvable)
            throw error(errc::invalid_cursor, std::string(reason_of(judged)), page.bounds.head);
        epoch_ = page.bounds.epoch;
        // Told once: a program that does not ask has_ended() must not spin.
        const bool had_ended =
            std::exchange(has_ended_, page.bounds.is_closed && page.scanned == page.bounds.head);
        move_behind(page.scanned);
        if (!page.events.empty()) co_return owned_events(page, stream_);
        if (cursor_ < page.bounds.head) continue; // Compaction has removed the requested events.
        const auto now = std::chrono::steady_clock::now();
        if (now >= until || (has_ended_ && !had_ended)) co_return std::vector<stream_event>();
        co_await who->sleep(std::min(until, now + look_again));
    }
}

// ---------------------------------------------------------------- stream

awaitable<offset_t> stream::publish(std::string payload) {
    return publish_with_key(std::nullopt, std::move(payload));
}

awaitable<offset_t> stream::publish_with_key(std::optional<std::string> key, std::string payload) {
    append_request request;
    request.events.emplace_back(std::move(payload), std::move(key));
    const append_outcome outcome = co_await append(std::move(request));
    co_return outcome.first;
}

awaitable<offset_t> stream::delete_key(std::string key) {
    append_request request;
    request.events.emplace_back("null", std::move(key));
    request.content_type = tombstone_content_type;
    const append_outcome outcome = co_await append(std::move(request));
    co_return outcome.first;
}

awaitable<offset_t> stream::publish_and_close(std::string payload) {
    append_request request;
    request.events.emplace_back(std::move(payload));
    request.closes = true;
    const append_outcome outcome = co_await append(std::move(request));
    co_return outcome.last;
}

awaitable<offset_t> stream::close() {
    append_request request;
    request.closes = true;
    const append_outcome outcome = co_await append(std::move(request));
    co_return outcome.last;
}

awaitable<append_outcome> stream::append(append_request request) {
    request.stream = name_;
    co_return co_await store_->raw().append(std::move(request), store_->impl_->deadline());
}

awaitable<std::vector<stream_event>> stream::read_since(offset_t after, std::size_t limit) {
    auto read = [owner = store_](read_request request) {
        return owner->raw().read(std::move(request), owner->impl_->deadline());
    };
    return read_owned_events(read, name_, after, limit);
}

awaitable<std::vector<stream_event>>
stream::read_from_consumer(std::string consumer, std::size_t limit) {
    const offset_t saved = co_await get_offset(std::move(consumer));
    co_return co_await read_since(saved, limit);
}

awaitable<offset_t> stream::first_since(std::int64_t moment) {
    const auto deadline = store_->impl_->deadline();
    const auto found = co_await store_->raw().find_moments(name_, std::vector(1, moment), deadline);
    co_return found.offsets.empty() ? found.bounds.head + 1 : found.offsets.front();
}

awaitable<save_outcome> stream::save_offset(std::string consumer, offset_t offset) {
    co_return co_await store_->raw().save_offset(
        name_, std::move(consumer), offset, store_->impl_->deadline()
    );
}

awaitable<offset_t> stream::get_offset(std::string consumer) {
    co_return co_await store_->raw().get_offset(
        name_, std::move(consumer), store_->impl_->deadline()
    );
}

awaitable<subscription> stream::subscribe(std::optional<offset_t> after) {
    if (after) {
        require_offset(*after);
        co_return subscription(*store_, name_, *after, std::string());
    }
    co_return co_await subscribe_at(start_point());
}

awaitable<subscription> stream::subscribe_from_consumer(std::string consumer) {
    return subscribe_at({.kind = start_kind::consumer, .consumer = std::move(consumer)});
}

awaitable<subscription> stream::subscribe_at(start_point start) {
    position found = co_await store_->raw().locate(
        name_, std::move(start), std::string(), store_->impl_->deadline()
    );
    co_return subscription(*store_, name_, found.after, std::move(found.info.bounds.epoch));
}

awaitable<subscription> stream::subscribe_latest() {
    latest_request request{.stream = name_, .offsets_max = static_cast<std::size_t>(offset_max)};
    const auto deadline = store_->impl_->deadline();
    latest_offsets found = co_await store_->impl_->inner->find_latest(std::move(request), deadline);
    subscription made(*store_, name_, 0, std::move(found.bounds.epoch));
    made.latest_.assign(found.offsets.rbegin(), found.offsets.rend());
    made.latest_through_ = found.bounds.head;
    made.reads_table_ = true;
    made.move_behind(0);
    if (found.bounds.floor() == 0) co_return made;
    std::vector<std::string> names(1, name_);
    const auto heads = co_await store_->impl_->inner->deleted_heads(std::move(names), deadline);
    made.may_lack_rows_ = found.bounds.floor() != heads.front();
    co_return made;
}

awaitable<stream_info> stream::remove(std::optional<offset_t> expected_head) {
    delete_request request{.stream = name_, .expected_head = expected_head};
    co_return co_await store_->raw().delete_stream(std::move(request), store_->impl_->deadline());
}

awaitable<trim_outcome> stream::trim_to(offset_t horizon, std::optional<offset_t> expected_head) {
    trim_request request{.stream = name_, .through = horizon, .expected_head = expected_head};
    co_return co_await store_->raw().trim(std::move(request), store_->impl_->deadline());
}

awaitable<trim_outcome> stream::compact_to(offset_t horizon) {
    const trim_request request{.stream = name_, .through = horizon, .keep_latest = true};
    co_return co_await store_->raw().trim(request, store_->impl_->deadline());
}

awaitable<std::optional<stream_info>> stream::info() {
    co_return co_await store_->raw().info(name_, store_->impl_->deadline());
}

// ---------------------------------------------------------------- event_store

event_store::event_store(std::unique_ptr<impl> inner) : impl_(std::move(inner)) {}

event_store::~event_store() {
    // The engine goes first: its threads call the observer.
    if (impl_) impl_->inner.reset();
}

std::unique_ptr<event_store> event_store::open(const std::string& url, store_options options) {
    auto inner = std::make_unique<impl>(options.operation_timeout);
    inner->inner = open_engine(url, options.engine, inner.get());
    inner->checked.emplace(*inner->inner);
    return std::unique_ptr<event_store>(new event_store(std::move(inner)));
}

stream event_store::stream_named(std::string name) {
    require_stream_name(name);
    return {*this, std::move(name)};
}

awaitable<std::vector<stream_info>>
event_store::streams(std::string prefix, std::string after, std::size_t limit) {
    co_return co_await raw().streams(std::move(prefix), std::move(after), limit, impl_->deadline());
}

awaitable<void> event_store::set_rule(retention_rule rule) {
    co_await raw().set_rule(std::move(rule), impl_->deadline());
}

awaitable<void> event_store::remove_rule(retention_scope scope) {
    co_await raw().remove_rule(std::move(scope), impl_->deadline());
}

awaitable<std::vector<retention_rule>>
event_store::rules(bool of_prefixes, std::string from, std::size_t limit) {
    co_return co_await raw().rules(of_prefixes, std::move(from), limit, impl_->deadline());
}

awaitable<void> event_store::set_schema(schema_rule rule) {
    co_await raw().set_schema(std::move(rule), impl_->deadline());
}

awaitable<void> event_store::remove_schema(retention_scope scope) {
    co_await raw().remove_schema(std::move(scope), impl_->deadline());
}

awaitable<std::vector<schema_rule>> event_store::schemas() {
    auto found = co_await raw().schemas(std::nullopt, impl_->deadline());
    co_return std::move(found->rules);
}

awaitable<void> event_store::transaction(std::function<awaitable<void>(tx_handle&)> work) {
    co_await raw().transaction(std::move(work), impl_->deadline());
}

awaitable<void> event_store::close() {
    co_await raw().close();
}

engine& event_store::raw() noexcept {
    return *impl_->checked;
}

} // namespace streamld::store
