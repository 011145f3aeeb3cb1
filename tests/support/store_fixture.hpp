#pragma once
// An engine under test with the verbs of the contract as plain calls, and an observer that keeps
// what it was told.

#include "store/engine.hpp"
#include "store/open/open_store.hpp"
#include "store/tx_handle.hpp"
#include "support/run_loop.hpp"

#include <boost/test/unit_test.hpp>

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace streamld::tests {

/// Keeps everything. Any thread.
class recording_observer final : public store::store_observer {
public:
    struct commit {
        std::string stream;
        std::string content_type;
        std::vector<std::string> payloads;
        store::offset_t first = 0;
        std::int64_t created_at_ms = 0;
        std::thread::id thread = std::this_thread::get_id();
    };

    void committed(std::span<const committed_append> appends) noexcept override;
    [[nodiscard]] bool is_followed(std::string_view stream) noexcept override;
    void grown(std::vector<grown_stream> streams) noexcept override;
    void look_at_all() noexcept override;
    void restored() noexcept override;
    void trouble(boost::system::error_code code, std::string_view what) noexcept override;

    [[nodiscard]] std::vector<commit> commits() const;
    [[nodiscard]] std::thread::id last_commit_thread() const;
    [[nodiscard]] std::size_t calls() const; // Of committed().
    [[nodiscard]] store::offset_t grown_head(const std::string& stream) const;
    /// From now on this stream's news come with their events, where the engine has them at hand.
    void follow(const std::string& stream);
    /// The offsets that came with the news of it, call after call.
    [[nodiscard]] std::vector<std::vector<store::offset_t>> paged(const std::string& stream) const;
    /// The head at which a stream was said to have ended.
    [[nodiscard]] std::optional<store::offset_t> end_of(const std::string& stream) const;
    [[nodiscard]] std::size_t hints() const; // Streams named by grown(), with repetitions.
    [[nodiscard]] std::vector<boost::system::error_code> troubles() const;
    [[nodiscard]] std::size_t restores() const; // Calls of restored().

    /// False after `at_most` without the condition.
    bool wait(std::chrono::milliseconds at_most, const std::function<bool()>& condition) const;

private:
    mutable std::mutex mutex_;
    mutable std::condition_variable changed_;
    std::vector<commit> commits_;
    std::size_t calls_ = 0;
    std::size_t hints_ = 0;
    std::map<std::string, store::offset_t> grown_;
    std::map<std::string, store::offset_t> ended_;
    std::set<std::string, std::less<>> followed_;
    std::map<std::string, std::vector<std::vector<store::offset_t>>> paged_;
    std::vector<boost::system::error_code> troubles_;
    std::size_t restores_ = 0;
};

struct read_event {
    store::offset_t offset = 0;
    std::string payload;
    std::optional<std::string> key;
    std::string content_type;
    std::int64_t created_at = 0;
    std::int64_t created_at_ms = 0;
    bool is_snapshot = false;
    bool is_checked = true;
};

struct read_result {
    store::stream_bounds bounds;
    store::offset_t scanned = 0;
    std::vector<read_event> events;

    [[nodiscard]] std::vector<store::offset_t> offsets() const;
};

[[nodiscard]] store::deadline_t in_time();

class store_fixture {
public:
    explicit store_fixture(std::string url, store::open_options options = {});
    store_fixture(const store_fixture&) = delete;
    store_fixture& operator=(const store_fixture&) = delete;
    ~store_fixture();

    void open();
    void close();
    void reopen();

    store::append_outcome append(store::append_request request);
    store::offset_t publish(const std::string& stream, const std::string& payload);
    store::offset_t
    publish_key(const std::string& stream, const std::string& key, const std::string& payload);
    /// The payloads "1", "2", ... are the events' offsets.
    void publish_many(const std::string& stream, int count);
    /// The stream ends without another event. Its head.
    store::offset_t close_stream(const std::string& stream);
    read_result read(store::read_request request);
    read_result read_all(const std::string& stream, store::offset_t after = 0);
    std::vector<std::uint32_t> payload_sizes(store::size_request range);
    std::optional<store::stream_info> info(const std::string& stream);
    store::position locate(
        const std::string& stream,
        store::start_kind kind,
        store::offset_t value = 0,
        const std::string& key = {},
        const std::string& consumer = {}
    );
    store::trim_outcome trim(const std::string& stream, store::offset_t through);
    store::trim_outcome trim(store::trim_request request);
    store::save_outcome
    save_offset(const std::string& stream, const std::string& consumer, store::offset_t offset);
    store::offset_t get_offset(const std::string& stream, const std::string& consumer);
    void transact(std::function<boost::asio::awaitable<void>(store::tx_handle&)> work);

    [[nodiscard]] store::backend& engine() noexcept { return *engine_; }

    /// The library's interface, which also checks names and offsets.
    [[nodiscard]] store::engine checked() noexcept { return store::engine(*engine_); }

    run_loop loop;
    recording_observer observer;

private:
    std::string url_;
    store::open_options options_;
    std::unique_ptr<store::backend> engine_;
};

[[nodiscard]] store::append_request
one_event(const std::string& stream, const std::string& payload);
[[nodiscard]] store::append_request
last_event(const std::string& stream, const std::string& payload); // It closes the stream.

/// True if `act` throws store::error with this code.
[[nodiscard]] bool fails_with(store::errc code, const std::function<void()>& act);

} // namespace streamld::tests
