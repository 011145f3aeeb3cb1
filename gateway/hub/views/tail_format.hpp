#pragma once
// What distinguishes the tails of one stream: a wire format and an optional view.
// Readers with equal tail formats get the same bytes. A value, for any thread.

#include "encoding/frame.hpp"
#include "hub/views/view.hpp"

#include <compare>
#include <memory>

namespace streamld {

struct tail_format : wire_format {
    std::shared_ptr<const view_options> view;

    tail_format() = default;

    tail_format(wire_format format) noexcept : wire_format(format) {}

    tail_format(wire_format format, const view_options& wanted) : wire_format(format) {
        // A long-poll or a range is too short-lived to fill a tail for its key, so it selects the
        // key's frames from the plain tail. A subscriber would be woken by every event there.
        const bool is_short_lived =
            how == framing::item || how == framing::line || how == framing::scanned;
        if (!wanted.is_simple() || (wanted.is_filtered() && !is_short_lived))
            view = std::make_shared<const view_options>(wanted);
    }

    [[nodiscard]] bool is_conflated() const noexcept { return view && view->is_conflated(); }

    [[nodiscard]] bool keeps_table() const noexcept { return view && view->keeps_table(); }

    /// The format in which the tail receives events. A view is applied on the shard, so that
    /// filters cannot delay the thread that commits.
    [[nodiscard]] wire_format input() const noexcept {
        return view ? wire_format{framing::stored} : static_cast<const wire_format&>(*this);
    }

    friend std::strong_ordering operator<=>(const tail_format& a, const tail_format& b) {
        const auto order =
            static_cast<const wire_format&>(a) <=> static_cast<const wire_format&>(b);
        if (std::is_neq(order) || a.view == b.view) return order;
        return a.view && b.view ? *a.view <=> *b.view : (a.view != nullptr) <=> (b.view != nullptr);
    }

    friend bool operator==(const tail_format& a, const tail_format& b) {
        return std::is_eq(a <=> b);
    }
};

} // namespace streamld
