#pragma once
// Reads what the rules need to know about a batch of streams. Between calls, it keeps the sums of
// payload sizes and the position of each long scan for old events, so that it reads neither twice.
// Calls must not overlap, and throw store::error. Single thread.

#include "retention/byte_meter.hpp"
#include "retention/decision.hpp"
#include "retention/rule.hpp"
#include "store/backend/log_reader.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace streamld::retention {

enum class measurement {
    complete,
    partial,  // Further sizes or times must be read.
    outdated, // The stream was trimmed or deleted after its bounds were read.
};

struct surveyed_stream {
    sourced_rule by;
    findings found;
    measurement progress = measurement::complete;
};

class survey {
public:
    survey(store::retention_store& store, store::log_reader& log) noexcept
        : store_(store), log_(log) {}

    /// Omits the streams that do not exist or have no rule. It reads a limited number of payload
    /// sizes and times, and the next call for the same stream continues from there.
    boost::asio::awaitable<std::vector<surveyed_stream>> read(
        const rule_table& rules,
        std::vector<std::string> names,
        std::int64_t now,
        store::deadline_t deadline
    );

    void clear() noexcept {
        meters_.clear();
        age_scans_.clear();
    }

private:
    struct stream_meter {
        std::string epoch;
        std::int64_t bytes_max = 0;
        byte_meter meter;
    };

    /// The events up to `old_through` are older than `cutoff`.
    struct age_scan {
        std::string epoch;
        std::int64_t cutoff = 0;
        store::offset_t old_through = 0;
    };

    store::offset_t resume_age_scan(const std::string& stream, std::optional<std::int64_t> cutoff);
    void record_age_scan(surveyed_stream& stream, std::int64_t cutoff);
    byte_meter& meter_of(const surveyed_stream& stream);
    boost::asio::awaitable<void>
    measure(std::span<surveyed_stream> streams, store::deadline_t deadline);

    store::retention_store& store_;
    store::log_reader& log_;
    std::map<std::string, stream_meter> meters_;
    std::map<std::string, age_scan> age_scans_;
};

} // namespace streamld::retention
