#pragma once
// How far each stream has come, as this process has published, heard or read it lately: what need
// not be told again, and what a database that went back to an earlier state has lost. The engine's
// loop.

#include "store/event.hpp"

#include <cstdint>
#include <string>
#include <unordered_map>
#include <utility>

namespace streamld::store::postgres {

class known_heads {
public:
    /// This process has published these numbers. False where it had been given them before: its
    /// publishes to one stream follow each other, so the stream has gone back meanwhile.
    [[nodiscard]] bool add_own(const std::string& stream, offset_t first, offset_t last);

    /// True if that is news since the last age(). `is_closed`: the stream has ended there.
    bool add(const std::string& stream, offset_t head, bool is_closed = false);

    /// The stream with this id was deleted at `head`. True if that is news.
    bool add_deletion(const std::string& stream, offset_t head, std::int64_t id);

    /// Forgets the streams that were not heard of since the last call.
    void age();

private:
    struct known {
        offset_t head = 0;
        offset_t own = 0;  // The newest that this process has published.
        offset_t end = -1; // Where it was closed. A later life of the name may end elsewhere.
        std::int64_t deleted_id = 0; // Of the newest life that was deleted; ids only rise.
    };

    using stream_map = std::unordered_map<std::string, known>;

    /// And whether it is new in recent_.
    std::pair<known&, bool> at(const std::string& stream);

    stream_map recent_;
    stream_map older_; // Of the time before; what is in both stands in recent_.
};

} // namespace streamld::store::postgres
