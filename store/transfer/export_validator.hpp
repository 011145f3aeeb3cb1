#pragma once
// Checks that the records of an export are complete, in order and within the store's limits. It is
// a visitor of export_record. Throws store::error with the number of the line. One thread.

#include "store/transfer/export_file.hpp"

namespace streamld::store {

class export_validator {
public:
    explicit export_validator(const export_reader& reader) noexcept : reader_(reader) {}

    void operator()(const exported_stream& stream);
    void operator()(const transfer_event& event);
    void operator()(const consumer_offset& consumer);
    void operator()(const idempotency_record& record);
    void operator()(const exported_attribute& attribute);
    void operator()(const expiry_record& expiry);
    void operator()(const pattern_consumer& consumer);
    void operator()(const deleted_stream& deletion);
    void operator()(const retention_rule& rule);
    void operator()(const schema_rule& rule);
    void operator()(const export_checksum& checksum);

private:
    void require(bool is_valid, const char* why) const;
    void end_events();
    void end_stream();

    const export_reader& reader_;
    stream_info stream_; // The last one. It does not exist after its lines have ended.
    offset_t last_offset_ = 0;
    std::string last_deletion_;
    std::uint64_t streams_ = 0;
    std::uint64_t events_ = 0;
};

} // namespace streamld::store
