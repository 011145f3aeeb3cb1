#include "api/publish/streaming_writer.hpp"

#include "api/exchange/client.hpp"
#include "store/common/fingerprint.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

namespace streamld::api {

namespace {

// A batch ends with the event that reaches this size. A retry must be able to buffer every batch of
// an earlier attempt, so the size is not a setting and must never be reduced.
constexpr std::size_t streamed_batch_bytes = std::size_t{128} * 1024;

constexpr std::string_view partial_line_content_type = "application/vnd.streamld.partial-line+json";

std::size_t buffered_bytes(const store::new_event& event) noexcept {
    constexpr std::size_t overhead_bytes = 128;
    return overhead_bytes + event.payload.size() + (event.key ? event.key->size() : 0) +
           (event.on_expiry ? event.on_expiry->size() : 0);
}

} // namespace

streaming_writer::streaming_writer(exchange& request, store::append_request options)
    : request_(request), options_(std::move(options)),
      may_be_retry_(!options_.idempotency_key.empty()) {
    options_.content_type = store::default_content_type;
    options_.is_batch = true;
}

boost::asio::awaitable<void> streaming_writer::hold_stream() {
    if (!options_.closes || options_.expected_head || lease_) co_return;
    lease_.emplace(request_.shared.leases);
    co_await lease_->hold_stream(request_.shared.engine, options_.stream, request_.deadline());
}

bool streaming_writer::is_full() const noexcept {
    return bytes_ >= streamed_batch_bytes;
}

void streaming_writer::add(store::new_event event, std::size_t line, bool is_partial) {
    bytes_ += buffered_bytes(event);
    events_.push_back(std::move(event));
    lines_.push_back(line);
    is_partial_.push_back(is_partial);
}

boost::asio::awaitable<void> streaming_writer::flush() {
    while (!events_.empty()) {
        if (may_be_retry_) co_await find_earlier_batch();
        if (!earlier_)
            co_await store_valid_events();
        else if (!skip_earlier_batch())
            break;
        co_await hold_stream();
    }
}

boost::asio::awaitable<void> streaming_writer::finish() {
    if (may_be_retry_) co_await find_earlier_batch();
    if (earlier_)
        throw problem(
            kind::idempotency_conflict,
            "the body has fewer events than were already stored with this idempotency key; send "
            "the whole body again, or use a new key"
        );
    if (!options_.closes) co_return;
    store::append_request close;
    close.stream = options_.stream;
    close.expected_head = options_.expected_head;
    close.closes = true;
    const schema_verdict unchecked;
    co_await store_batch(std::move(close), unchecked);
    if (lease_) lease_->forget(options_.stream, {});
}

// A client's key cannot contain a space. The first batch uses the key itself, so that the store
// also detects its reuse for an ordinary publish.
std::string streaming_writer::batch_key() const {
    const std::string& key = options_.idempotency_key;
    return key.empty() || stored_.count == 0 ? key : key + ' ' + std::to_string(stored_.count);
}

store::append_request streaming_writer::make_batch(std::size_t count) const {
    store::append_request batch = options_;
    batch.events.assign(events_.begin(), events_.begin() + static_cast<std::ptrdiff_t>(count));
    batch.idempotency_key = batch_key();
    batch.closes = false;
    if (count > 0 && is_partial_.front()) batch.content_type = partial_line_content_type;
    return batch;
}

boost::asio::awaitable<void> streaming_writer::find_earlier_batch() {
    if (earlier_) co_return;
    auto lookup = request_.read(&store::log_writer::find_publish, options_.stream, batch_key());
    earlier_ = co_await std::move(lookup);
    may_be_retry_ = earlier_.has_value();
}

/// Returns false if more events must arrive before the batch can be compared.
bool streaming_writer::skip_earlier_batch() {
    const auto count = static_cast<std::size_t>(earlier_->last - earlier_->first + 1);
    const bool is_complete = events_.size() >= count;
    if (!is_complete && !is_full()) return false;
    if (!is_complete || store::fingerprint_of(make_batch(count)) != earlier_->fingerprint)
        throw problem(
            kind::idempotency_conflict,
            "line " + std::to_string(lines_.front()) +
                " or a later one differs from what was stored with this idempotency key; send the "
                "same body from its beginning, or use a new key"
        );
    mark_stored(earlier_->first, earlier_->last, true);
    earlier_.reset();
    return true;
}

/// Stores the events before a schema violation too, so that the result does not depend on timing.
boost::asio::awaitable<void> streaming_writer::store_valid_events() {
    // The request itself was counted for its first batch.
    while (stored_.count > stored_.skipped && !try_meter_publish(request_))
        co_await pause();
    // The events of a batch have one content type.
    const auto end = std::find(is_partial_.begin(), is_partial_.end(), !is_partial_.front());
    const std::size_t count = std::min(
        static_cast<std::size_t>(end - is_partial_.begin()),
        request_.shard.settings.batch_events_max
    );
    auto batch = make_batch(count);
    schema_verdict verdict;
    admission_.validate(batch, std::span(lines_).first(count), verdict);
    const auto rejection = std::exchange(verdict.violation, nullptr);
    if (rejection) batch.events.resize(verdict.first_invalid);
    if (!batch.events.empty()) {
        const bool is_stored = co_await store_batch(std::move(batch), verdict);
        if (!is_stored) co_return;
    }
    if (!rejection) co_return;
    co_await hold_stream();
    request_.shard.counters.publish_refused(rejection->status() >= 500);
    throw problem(*rejection);
}

/// Returns false if a concurrent attempt has stored another batch under the same key.
boost::asio::awaitable<bool>
streaming_writer::store_batch(store::append_request batch, schema_verdict verdict) {
    // The writer of a pipe cannot repeat its input, so a full queue only delays it.
    const auto deadline = request_.deadline();
    for (;;) {
        try {
            auto attempt = batch;
            auto publishing = admission_.publish(
                std::move(attempt), std::span(lines_).first(batch.events.size()), verdict
            );
            const auto outcome = co_await std::move(publishing);
            if (!batch.events.empty()) mark_stored(outcome.first, outcome.last, outcome.replayed);
            co_return true;
        } catch (const store::error& error) {
            may_be_retry_ = error.which() == store::errc::idempotency_conflict;
            if (may_be_retry_) co_return false;
            if (error.which() != store::errc::busy || std::chrono::steady_clock::now() >= deadline)
                throw;
        }
        co_await pause();
    }
}

boost::asio::awaitable<void> streaming_writer::pause() {
    co_await request_.shard.hub.pause(std::chrono::milliseconds(50));
    admission_.check_client(options_.stream);
}

void streaming_writer::mark_stored(store::offset_t first, store::offset_t last, bool is_skipped) {
    const std::int64_t count = last - first + 1;
    if (stored_.count == 0) stored_.first = first;
    stored_.last = last;
    stored_.count += count;
    if (is_skipped) stored_.skipped += count;
    options_.expected_head.reset();
    for (const auto& event : std::span(events_).first(static_cast<std::size_t>(count)))
        bytes_ -= buffered_bytes(event);
    events_.erase(events_.begin(), events_.begin() + count);
    lines_.erase(lines_.begin(), lines_.begin() + count);
    is_partial_.erase(is_partial_.begin(), is_partial_.begin() + count);
}

} // namespace streamld::api
