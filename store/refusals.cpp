#include "store/refusals.hpp"

namespace streamld::store {

error unknown_stream() {
    return error(errc::unknown_stream, "the stream does not exist");
}

error another_head(offset_t head) {
    return error(errc::precondition, "the stream's head is another", head);
}

error another_epoch(offset_t head) {
    return error(errc::precondition, "the stream's epoch is another", head);
}

error beyond_head(offset_t head) {
    return error(errc::invalid_cursor, "the offset is beyond the stream's head", head);
}

error consumers_behind(offset_t head) {
    return error(
        errc::consumers_behind, "a consumer's saved offset is below the new horizon", head
    );
}

error stream_closed(offset_t head) {
    return error(errc::stream_closed, "the stream has ended and takes no more events", head);
}

error idempotency_conflict() {
    return error(errc::idempotency_conflict, "this idempotency key was used for another publish");
}

error no_numbers_left() {
    return error(errc::full, "the stream has no numbers left");
}

error too_many_streams() {
    return error(errc::full, "the store has no room for another stream");
}

error too_many_waiting() {
    return error(errc::busy, "too many publishes are waiting");
}

error too_late() {
    return error(errc::busy, "the deadline passed before the write's turn came");
}

error transaction_too_late() {
    return error(errc::busy, "the transaction's deadline passed; it was rolled back");
}

error somebody_else_publishes(const std::string& stream) {
    return error(
        errc::precondition,
        "somebody else publishes to stream '" + stream + "'; stop that, and import again"
    );
}

error transaction_over() {
    return error(errc::busy, "the transaction is over");
}

} // namespace streamld::store
