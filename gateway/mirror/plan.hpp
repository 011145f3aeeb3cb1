#pragma once
// What becomes of one copy, given upstream's news of its stream. Within one epoch a store never
// gives a number to a second event, and a mirror removes only what upstream no longer has. Pure.

#include "mirror/messages.hpp"
#include "store/transfer/carrier.hpp"

namespace streamld::mirror {

enum class refusal { none, own_stream, missing, lower_head, other_event, other_end, bad_event };

/// For the operator: the cause, and what mends it.
[[nodiscard]] std::string explain(refusal why);

/// The progress of copying upstream's kept events. It is not stored: after a restart, the mirror
/// continues at the copy's head, or repeats the load if a tombstone after that head is purged.
struct kept_load {
    std::string epoch;
    store::offset_t cursor = 0;
    // Upstream's horizon when the load started at the floor, or 0 if it started at the copy's head.
    // No tombstone up to here deletes a key that the load has copied.
    store::offset_t horizon = 0;
};

struct held_stream {
    store::stream_info info;
    bool is_own = false; // No mirror has written it. Looked at only where the epochs differ.
    // Upstream is the store that it was copied from, and the token may read it. So if upstream does
    // not have the stream, it has lost it.
    bool is_absence_certain = false;
    std::string mark;          // The value of store::mirrored_attribute to be written.
    std::string deleted_epoch; // Of a copy that was deleted here. Empty: unknown.
    std::optional<store::transfer_event> last; // The event at its head, if that is to be compared.
    std::optional<kept_load> load;
};

/// In this order; each step leaves a state from which a later plan goes on.
struct plan {
    refusal refused = refusal::none; // Then nothing else is set.
    bool deletes = false;
    store::offset_t deleted_head = 0; // To be noted for a stream that upstream has deleted.
    store::offset_t trim_through = 0;
    std::optional<store::stream_piece> piece;
    std::optional<kept_load> load; // Set if more kept events must be fetched afterwards.
    bool has_gap = false;    // Events that were never copied are gone, or the copy is rewound.
    store::offset_t lag = 0; // Events that are still to be fetched afterwards.

    [[nodiscard]] bool changes_epoch() const noexcept {
        return deletes || (piece && piece->change);
    }
};

[[nodiscard]] plan make_plan(const held_stream& held, stream_news news);

} // namespace streamld::mirror
