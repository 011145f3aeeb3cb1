#include "store/carrier.hpp"

namespace streamld::store {

std::vector<deleted_stream> carrier::deleted_streams(const std::string&) {
    return {};
}

std::vector<retention_rule> carrier::rules(bool, const std::string&) {
    return {};
}

stream_attributes carrier::attributes(const std::string&, const std::string&) {
    return {};
}

offset_t carrier::deleted_head(const std::string&) {
    return 0;
}

void carrier::write_deleted(std::span<const deleted_stream>) {
    throw error(errc::unavailable, "this engine cannot delete streams");
}

void carrier::write_rules(std::span<const retention_rule>) {
    throw error(errc::unavailable, "this engine cannot keep rules");
}

} // namespace streamld::store
