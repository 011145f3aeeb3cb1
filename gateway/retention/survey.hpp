#pragma once
// Reads what the rules need to know about a batch of streams. It keeps the sums of payload sizes
// between calls, because a `bytes` limit would otherwise read a whole stream after each publish.
// Calls must not overlap, and throw store::error. Single thread.

#include "retention/byte_meter.hpp"
#include "retention/decision.hpp"
#include "retention/rule.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace streamld::retention {

enum class measurement {
    complete,
    partial,  // Further sizes must be read.
    outdated, // The stream was trimmed or deleted after its bounds were read.
};

struct surveyed_stream {
    sourced_rule by;
    findings found;
    measurement sizes = measurement::complete;
};

class survey {
public:
    explicit survey(store::retention_store& store) noexcept : store_(store) {}

    /// Omits the streams that do not exist or have no rule. It reads a limited number of payload
    /// sizes, and the next call for the same stream continues from there.
    boost::asio::awaitable<std::vector<surveyed_stream>> read(
        const rule_table& rules,
        std::vector<std::string> names,
        std::int64_t now,
        store::deadline_t deadline
    );

    void clear() noexcept { meters_.clear(); }

private:
    struct stream_meter {
        std::string epoch;
        std::int64_t bytes_max = 0;
        byte_meter meter;
    };

    byte_meter& meter_of(const surveyed_stream& stream);
    boost::asio::awaitable<void>
    measure(std::span<surveyed_stream> streams, store::deadline_t deadline);

    store::retention_store& store_;
    std::map<std::string, stream_meter> meters_;
};

} // namespace streamld::retention
