#pragma once
// A mirror's own store. Events go in through a carrier, which keeps their numbers and times, and
// raises the head in the same transaction: so a copy's head is its cursor. All else is the engine's
// work. Blocking; one thread. Throws store::error.

#include "mirror/plan.hpp"
#include "store/backend/backend.hpp"

#include <boost/asio/io_context.hpp>

namespace streamld {
class fanout;
}

namespace streamld::mirror {

struct store_links {
    store::backend& engine;
    fanout& readers;
    std::string url;
    std::size_t calls_max = 1;                 // Of the engine, at the same time.
    std::function<void()> on_revocations = {}; // Their copy or its state has changed.
};

using info_map = std::map<std::string, store::stream_info>;

struct planned_change {
    store::stream_info before;
    plan next;
};

class local_store {
public:
    explicit local_store(store_links links) : links_(std::move(links)) {}

    /// One for each name; a stream that does not exist has the head of its deletion.
    [[nodiscard]] info_map find(const std::vector<std::string>& names);
    /// The first `limit` streams of the range.
    [[nodiscard]] std::vector<store::stream_info> streams(name_range range, std::size_t limit);
    /// The value of store::mirrored_attribute. Nothing if the stream is not a copy.
    [[nodiscard]] std::optional<std::string> source_of(const std::string& stream);
    [[nodiscard]] std::optional<store::transfer_event> last_event(const store::stream_info& of);

    [[nodiscard]] std::string note(const std::string& key) { return carrier().note(key); }

    void write_note(const std::string& key, const std::string& value) {
        carrier().write_note(key, value);
    }

    /// A note that holds names or patterns, one per line.
    [[nodiscard]] std::vector<std::string> list_note(const std::string& key);
    void write_list_note(const std::string& key, const std::vector<std::string>& lines);

    /// Tells this gateway's readers which streams are stale.
    void announce_stale(std::vector<std::string> patterns) const;

    /// Makes this gateway's readers of the stream check their positions against the store.
    void wake_readers(const store::stream_info& copy);

    /// Takes their pieces, and stores them in one transaction.
    void apply(std::span<planned_change> changes);

    /// After a failure: the next call connects anew.
    void disconnect() noexcept { carrier_.reset(); }

    void announce_revocations() const { links_.on_revocations(); }

private:
    store::carrier& carrier();
    template <class Result>
    Result wait_for(boost::asio::awaitable<Result> call);
    boost::asio::awaitable<void> remove_events(const planned_change& change);
    void write(const store::transfer_batch& batch);
    void remove_all(std::span<const planned_change> changes);

    const store_links links_;
    boost::asio::io_context loop_{1};
    std::unique_ptr<store::carrier> carrier_;
};

} // namespace streamld::mirror
