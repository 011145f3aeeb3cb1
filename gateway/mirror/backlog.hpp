#pragma once
// The streams whose copies do not match upstream: those that the mirror must request by name, and
// those that it refuses. Keeps `status` informed of both. The mirror's thread.

#include "mirror/plan.hpp"
#include "mirror/status.hpp"

namespace streamld::mirror {

class backlog {
public:
    struct request {
        store::offset_t upstream_head = 0;
        store::offset_t lag = 0;
        bool is_doubted = false; // Nothing is added before the copy's last event was compared.
    };

    explicit backlog(status& shown) noexcept : shown_(shown) {}

    void add(const std::string& stream, request wanted);
    void remove(const std::string& stream);

    void doubt(const std::string& stream);
    void doubt_requested();
    void doubt_refused();

    /// Replaces the stream's request. Returns false if it was already refused for this reason.
    bool refuse(const std::string& stream, refusal why, copy_state state);
    /// Returns true if the stream was refused.
    bool accept(const std::string& stream);

    /// At most `limit` requested streams. Successive calls rotate through all of them.
    [[nodiscard]] std::vector<std::string> next(std::size_t limit);

    [[nodiscard]] bool is_doubted(const std::string& stream) const;

    [[nodiscard]] bool is_requested(const std::string& stream) const {
        return requests_.contains(stream);
    }

    [[nodiscard]] bool is_refused(const std::string& stream) const {
        return refused_.contains(stream);
    }

    /// All refused streams in byte order, or nothing if they are the same as at the last call.
    [[nodiscard]] std::optional<std::vector<std::string>> take_changed_refusals();

    /// Fixed targets for the requested streams, which even a stream that never stops growing
    /// reaches. The head of a doubted stream is not known yet, so remove_reached() sets its target
    /// later.
    [[nodiscard]] cursor_map upstream_heads() const;
    void remove_reached(cursor_map& targets) const;

private:
    struct refused_stream {
        refusal why = refusal::none;
        copy_state state = copy_state::current;
    };

    void show(const std::string& stream);

    status& shown_;
    std::map<std::string, request> requests_;
    std::map<std::string, refused_stream> refused_;
    bool have_refusals_changed_ = false;
    std::string last_requested_;
    store::offset_t lag_ = 0; // The sum over all requests.
};

} // namespace streamld::mirror
