#pragma once
// Events of several streams, and the signals about them, as bytes for the wire: built once for a
// pattern and a format, and then immutable and shared by their readers. Each has its position.

#include "base/name_pattern.hpp"
#include "encoding/frame.hpp"
#include "hub/common/signal.hpp"
#include "hub/pattern/journal_slice.hpp"
#include "hub/views/event_filter.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace streamld {

/// Readers with the same one get the same bytes.
struct feed_key {
    name_pattern pattern;
    wire_format format; // framing::sse_bare stands for event streams; the block has the ids.
    view_options view = {};

    friend auto operator<=>(const feed_key&, const feed_key&) = default;
};

enum class item_kind : std::uint8_t { event, trimmed, deleted, ended };

struct feed_item {
    journal_place place; // Of a reader that has got it.
    item_kind kind = item_kind::event;
    bool is_first_of_stream = false; // For item_kind::trimmed: no event of its stream precedes it.
    store::omissions omitted;        // The cause of item_kind::trimmed.
    std::string stream;
    std::size_t end = 0; // Of its bytes, which begin where those of the one before end.
};

/// `kind` must not be `event`. A gap's `cursor` is the position of its entry, and is not encoded.
[[nodiscard]] read_signal signal_of(item_kind kind, const journal_slice::piece& piece);

class feed_block {
public:
    /// `from` has the epoch and the beginning that the positions name. `events` are those of the
    /// piece.
    void
    add(const feed_key& feed,
        const journal_position& from,
        const journal_slice::piece& piece,
        event_filter& filter,
        filter_batch& events);

    /// Nothing more will be added: gives back the room for that.
    void finish();

    /// In the order of their places.
    [[nodiscard]] const std::vector<feed_item>& items() const noexcept { return items_; }

    [[nodiscard]] std::size_t size() const noexcept { return items_.size(); }

    [[nodiscard]] const journal_place& last() const noexcept { return items_.back().place; }

    /// Items [from, to) as one piece.
    [[nodiscard]] std::string_view bytes(std::size_t from, std::size_t to) const noexcept;
    [[nodiscard]] std::size_t memory() const noexcept;

    /// A new block with the items [from, to).
    [[nodiscard]] std::shared_ptr<const feed_block> copy(std::size_t from, std::size_t to) const;

private:
    void add_event(
        const feed_key& feed,
        const journal_position& at,
        const std::string& stream,
        block_builder& builder,
        const store::event_view& event
    );
    void add_signal(
        const feed_key& feed, journal_position at, item_kind kind, const journal_slice::piece& piece
    );

    std::string bytes_;
    std::vector<feed_item> items_;
};

using feed_block_ptr = std::shared_ptr<const feed_block>;

} // namespace streamld
