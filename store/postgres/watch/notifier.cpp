#include "store/postgres/watch/notifier.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace streamld::store::postgres {

namespace {

constexpr std::size_t payload_bytes_max = 7900; // The server's limit is 7999.
constexpr std::size_t payloads_max = 8;         // Beyond, "*" is cheaper for everybody.
constexpr std::chrono::seconds notify_patience{2};

// A notification costs every gateway a wake and the server a transaction, so under load they keep
// this distance. The first after a pause goes at once.
constexpr std::chrono::milliseconds distance{3};
// Each stream in a notification adds work for every gateway, and therefore lengthens the pause.
constexpr std::chrono::microseconds distance_per_stream{100};
constexpr std::size_t distance_streams_max = 70;

/// `<head> <stream>` or `<head>! <stream>`; false if it is neither.
bool read_line(std::string_view line, store_observer::grown_stream& grown) {
    const auto space = line.find(' ');
    if (space == std::string_view::npos || space + 1 == line.size()) return false;
    grown.is_closed = line.substr(0, space).ends_with('!');
    const char* const end = line.data() + space - (grown.is_closed ? 1 : 0);
    const auto [rest, fault] = std::from_chars(line.data(), end, grown.head);
    grown.stream = line.substr(space + 1);
    return fault == std::errc() && rest == end && (grown.head > 0 || grown.is_closed);
}

} // namespace

hint read_hint(const std::string& payload) {
    hint read;
    std::string_view left = payload;
    if (left.starts_with("? ")) {
        read.nonce = left.substr(2);
        return read;
    }
    while (!left.empty()) {
        const auto end = std::min(left.find('\n'), left.size());
        store_observer::grown_stream grown;
        if (read_line(left.substr(0, end), grown)) {
            read.streams.push_back(std::move(grown));
        } else {
            read.is_look = true;
        }
        left.remove_prefix(std::min(end + 1, left.size()));
    }
    read.is_look = read.is_look || read.streams.empty();
    return read;
}

// A hint needs no standby to confirm it.
query notify_query(const std::string& payload) {
    return query(
        "SELECT set_config('synchronous_commit', 'local', true), pg_notify('streamld', $1)", payload
    );
}

notifier::notifier(engine_loop& loop, pool& connections)
    : loop_(loop), pool_(connections), changed_(loop.executor()), pause_(loop.executor()) {}

void notifier::start() {
    loop_.spawn(serve());
}

void notifier::add(commit_report appends, const ended_streams& ended) {
    for (const auto& append : appends) {
        const offset_t last = append.first + static_cast<offset_t>(append.events.size()) - 1;
        news& told = heads_[std::string(append.stream)];
        if (last > told.head) told = news{last, false};
    }
    for (const store_observer::grown_stream& end : ended)
        heads_[end.stream] = news{end.head, true};
    changed_.notify();
}

void notifier::add_heads(const std::vector<store_observer::grown_stream>& streams) {
    for (const store_observer::grown_stream& grown : streams) {
        news& told = heads_[grown.stream];
        if (grown.head >= told.head) told = news{grown.head, grown.is_closed};
    }
    changed_.notify();
}

void notifier::add_deletion(const std::string& stream) {
    heads_.erase(stream);
    needs_poll_ = true;
    changed_.notify();
}

void notifier::notify_until(deadline_t end) {
    notifies_until_ = end;
    needs_poll_ |= std::exchange(has_omitted_, false);
    changed_.notify();
}

void notifier::close() noexcept {
    is_closing_ = true;
    changed_.notify();
    pause_.notify();
}

std::vector<std::string> notifier::take_payloads() {
    std::vector<std::string> payloads;
    for (const auto& [stream, told] : heads_) {
        const std::string line = std::to_string(told.head) + (told.is_closed ? "! " : " ") + stream;
        if (payloads.empty() || payloads.back().size() + line.size() + 1 > payload_bytes_max)
            payloads.emplace_back();
        if (!payloads.back().empty()) payloads.back() += '\n';
        payloads.back() += line;
    }
    heads_.clear();
    if (std::exchange(needs_poll_, false)) payloads.emplace_back("*");
    if (payloads.size() > payloads_max) payloads.assign(1, "*");
    return payloads;
}

boost::asio::awaitable<void> notifier::serve() {
    for (;;) {
        while (heads_.empty() && !needs_poll_) {
            if (is_closing_) co_return;
            co_await changed_.wait(deadline_t::max());
        }
        const auto began = std::chrono::steady_clock::now();
        if (began > notifies_until_) {
            heads_.clear();
            needs_poll_ = false;
            has_omitted_ = true;
            continue;
        }
        const auto until = began + notify_patience;
        const auto streams = static_cast<int>(std::min(heads_.size(), distance_streams_max));
        try {
            // The connection first: meanwhile more comes together.
            lease db = co_await pool_.acquire(workload::watch, until);
            std::vector<query> tell;
            for (const std::string& payload : take_payloads())
                tell.emplace_back(notify_query(payload)).allow_prepare();
            co_await db->exchange(std::move(tell), until);
        } catch (const error&) {
            heads_.clear();
            needs_poll_ = false;
        }
        co_await pause_.wait(began + distance + streams * distance_per_stream);
    }
}

} // namespace streamld::store::postgres
