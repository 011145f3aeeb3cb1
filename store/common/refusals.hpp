#pragma once
// Why an engine refuses what it was asked: the same words and codes on every engine. Any thread.

#include "store/errors.hpp"
#include "store/event.hpp"

#include <optional>
#include <string>

namespace streamld::store {

[[nodiscard]] error unknown_stream();

/// The head is not the one that the request expects.
[[nodiscard]] error another_head(offset_t head);

/// The stream is not the one that the request expects: it was made or deleted since.
[[nodiscard]] error another_epoch(std::optional<offset_t> head);

/// An offset to save lies beyond the head.
[[nodiscard]] error beyond_head(offset_t head);

[[nodiscard]] error consumers_behind(offset_t head);
/// The stream has ended with `head`.
[[nodiscard]] error stream_closed(offset_t head);
[[nodiscard]] error idempotency_conflict();
[[nodiscard]] error no_numbers_left();
[[nodiscard]] error too_many_waiting();

/// See pipeline_place.
[[nodiscard]] error earlier_publish_failed();

/// The deadline passed before the write's turn came.
[[nodiscard]] error too_late();

/// The deadline of a caller's transaction passed.
[[nodiscard]] error transaction_too_late();

/// An import meets publishes that are not its own.
[[nodiscard]] error somebody_else_publishes(const std::string& stream);

/// A step of a caller's transaction came after its end.
[[nodiscard]] error transaction_over();

} // namespace streamld::store
