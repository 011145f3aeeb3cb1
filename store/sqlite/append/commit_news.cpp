#include "store/sqlite/append/commit_news.hpp"

namespace streamld::store::sqlite {

store_observer::grown_stream& commit_news::add_notice(const std::string& stream, offset_t head) {
    notice& added = notices_.emplace_back();
    added.stream.stream = stream;
    added.stream.head = head;
    added.appends_before = appends_.size();
    return added.stream;
}

void commit_news::add_end(const std::string& stream, offset_t head) {
    add_notice(stream, head).is_closed = true;
}

void commit_news::add_deletion(const std::string& stream, offset_t head) {
    add_notice(stream, head).is_deleted = true;
}

// Only behind a deletion can the same stream have appends again, so only that divides them.
void commit_news::report(store_observer& observer) {
    std::size_t told = 0;
    std::vector<store_observer::grown_stream> streams;
    const auto tell_through = [&](std::size_t appends) {
        if (appends > told) observer.committed(std::span(appends_).subspan(told, appends - told));
        told = appends;
        if (!streams.empty()) observer.grown(std::exchange(streams, {}));
    };
    for (notice& next : notices_) {
        streams.push_back(std::move(next.stream));
        if (streams.back().is_deleted) tell_through(next.appends_before);
    }
    tell_through(appends_.size());
}

void commit_news::clear() noexcept {
    appends_.clear();
    notices_.clear();
}

} // namespace streamld::store::sqlite
