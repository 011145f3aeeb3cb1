#include "store/common/refusals.hpp"

namespace streamld::store {

error unknown_stream() {
    return error(errc::unknown_stream, "the stream does not exist");
}

error another_head(offset_t head) {
    return error(errc::precondition, "the stream's head is not the expected one", head);
}

error another_epoch(std::optional<offset_t> head) {
    return error(errc::precondition, "the stream's epoch is not the expected one", head);
}

error beyond_head(offset_t head) {
    return error(errc::invalid_cursor, "the offset is greater than the stream's head", head);
}

error consumers_behind(offset_t head) {
    return error(errc::consumers_behind, "a consumer has not processed these events", head);
}

error stream_closed(offset_t head) {
    return error(errc::stream_closed, "the stream is closed and accepts no more events", head);
}

error idempotency_conflict() {
    return error(
        errc::idempotency_conflict, "this idempotency key was already used for a different publish"
    );
}

error no_numbers_left() {
    return error(errc::full, "the stream has reached the highest possible sequence number");
}

error too_many_waiting() {
    return error(errc::busy, "too many publishes are waiting");
}

error earlier_publish_failed() {
    return error(errc::busy, "an earlier publish to this stream has failed");
}

error too_late() {
    return error(errc::busy, "the deadline passed while the write was queued");
}

error transaction_too_late() {
    return error(errc::busy, "the transaction's deadline passed; it was rolled back");
}

error somebody_else_publishes(const std::string& stream) {
    return error(
        errc::precondition,
        "another program is publishing to stream '" + stream + "'; stop it and run the import again"
    );
}

error transaction_over() {
    return error(errc::busy, "the transaction has already ended");
}

} // namespace streamld::store
