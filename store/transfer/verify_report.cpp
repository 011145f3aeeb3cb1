#include "store/transfer/verify_report.hpp"

namespace streamld::store {

bool verify_report::check_stream(const stream_info& stream, std::int64_t found) {
    const std::string& epoch = stream.bounds.epoch;
    ++streams;
    events += static_cast<std::uint64_t>(found);
    if (!is_valid_name(stream.stream))
        add_fault("stream '" + stream.stream + "': its name is not valid");
    if (epoch.size() != 16 || epoch.find_first_not_of("0123456789abcdef") != std::string::npos)
        add_fault("stream '" + stream.stream + "': its epoch is not 16 hexadecimal digits");
    return found != stream.bounds.head - stream.bounds.horizon;
}

void verify_report::add_missing(const std::string& stream, std::int64_t count, offset_t first) {
    add_fault(
        "stream '" + stream + "': " + std::to_string(count) +
        " events are missing, starting at sequence number " + std::to_string(first)
    );
}

void verify_report::add_behind_head(const std::string& stream) {
    add_fault("stream '" + stream + "': there are events after its head");
}

void verify_report::add_wrong_offset(const std::string& stream, const consumer_offset& consumer) {
    add_fault(
        "stream '" + stream + "': consumer '" + consumer.consumer + "' has offset " +
        std::to_string(consumer.offset) + ", which is beyond the head"
    );
}

void verify_report::add_wrong_idempotency_keys(std::int64_t count) {
    add_fault(std::to_string(count) + " idempotency keys refer to events that do not exist");
}

} // namespace streamld::store
