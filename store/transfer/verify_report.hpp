#pragma once
// What a look through a whole store found, in the same words for every engine. Values only.

#include "store/job.hpp"
#include "store/requests.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace streamld::store {

struct verify_options {
    bool is_quick = false;        // SQLite: the tables alone, without their indexes.
    std::size_t faults_max = 100; // More are counted, not told.
    job_watch watch;              // Hears of events.
};

class verify_report {
public:
    explicit verify_report(std::size_t faults_max) : faults_max_(faults_max) {}

    std::int64_t schema_version = 0;
    std::uint64_t streams = 0;
    std::uint64_t events = 0; // That can be read: not those of a trim under way.
    std::uint64_t consumers = 0;
    std::uint64_t idempotency_keys = 0;
    /// SQLite: the application's tables that cannot be checked without its collations, functions or
    /// extensions, each with the reason.
    std::vector<std::string> unchecked_tables;

    void add_fault(std::string sentence) {
        ++fault_count_;
        if (faults_.size() < faults_max_) faults_.push_back(std::move(sentence));
    }

    /// The stream's own values, and how many of its events were found between horizon and head.
    /// True: some are missing.
    bool check_stream(const stream_info& stream, std::int64_t found);

    void add_missing(const std::string& stream, std::int64_t count, offset_t first);
    void add_behind_head(const std::string& stream);
    void add_wrong_offset(const std::string& stream, const consumer_offset& consumer);
    void add_wrong_idempotency_keys(std::int64_t count);

    [[nodiscard]] bool is_whole() const noexcept { return fault_count_ == 0; }

    [[nodiscard]] std::uint64_t fault_count() const noexcept { return fault_count_; }

    /// The first ones, a phrase each, in plain English.
    [[nodiscard]] const std::vector<std::string>& faults() const noexcept { return faults_; }

private:
    std::size_t faults_max_;
    std::uint64_t fault_count_ = 0;
    std::vector<std::string> faults_;
};

} // namespace streamld::store
