#pragma once
// The interface through which the command and the gateways inspect and change a database. Each
// engine implements it in its capture/database.cpp. All calls block, and throw store::error with a
// detail for the operator. store/README.md describes the steps of an installation.

#include "store/capture/plan.hpp"
#include "store/errors.hpp"
#include "store/job.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace streamld::store {

struct capture_options {
    bool is_gateway = false; // It saves no retention rule, and gives up sooner on a lock.
    std::stop_token stop;    // Makes the current call throw.
    job_watch watch;         // Receives the progress of a load, in rows.
};

struct load_claim {
    std::string stream;
    std::string holder;
    std::chrono::seconds duration{}; // Zero releases the lease.
    bool takes_over = false;         // Even if the lease of another holder has not expired.
};

/// The plan is outdated, because a migration or another installation has happened meanwhile.
class capture_changed : public error {
public:
    capture_changed()
        : error(errc::busy, "the table or its capture has changed again; try again") {}
};

class capture_database {
public:
    virtual ~capture_database() = default;

    /// Returns the records as they were at the first call, because reading them inspects each
    /// table.
    const std::vector<capture_record>& records() {
        if (!records_) records_ = read_records();
        return *records_;
    }

    virtual capture_generation generation() = 0;
    virtual std::optional<source_table> find_table(const std::string& name) = 0;
    /// Returns the text with which the triggers compare the column. Refuses an impossible value.
    virtual std::string
    normalize(const source_table& table, const std::string& column, const std::string& value) = 0;
    virtual target_stream inspect_stream(const stream_range& streams) = 0;
    /// The database must have a store.
    virtual history_use inspect_history(const capture_plan& plan) = 0;
    virtual capture_list status() = 0;
    virtual bool is_empty(const source_table& table) = 0;
    /// Returns the payload of the newest row, or an empty string.
    virtual std::string newest_row(const stream_range& streams) = 0;
    /// On Postgres, the queued changes are published first.
    virtual row_comparison compare_rows(const capture_plan& plan, comparison_depth depth) = 0;
    /// Pairs each of the plan's columns with each hidden one, regardless of the plan's conditions.
    /// It can omit the pairs that select no row.
    virtual std::vector<column_match> match_columns(
        const capture_plan& plan, const std::vector<std::string>& hidden, published_value rows
    ) = 0;

    /// A script is atomic, and can run inside the transaction of a migration tool.
    virtual std::string install_sql(const capture_plan& plan) = 0;
    virtual std::string remove_sql(const capture_plan& plan) = 0;

    // Only the following functions write.

    virtual void remove(const capture_plan& plan) = 0;
    /// Creates the store and the objects that all captures share. The rest need them.
    virtual void prepare() = 0;

    /// For a gateway: makes the updates that only improve speed, unless a lock prevents them.
    virtual void update_shared_objects() {}

    /// Keeps a problem listed until the next load. Fails if the capture has changed meanwhile.
    virtual void record_problem(const capture_status& capture, const std::string& code) = 0;
    /// Returns false if another holder has the lease.
    virtual bool set_lease(const load_claim& lease) = 0;
    /// Installs the triggers, in one short transaction.
    virtual void install(const capture_plan& plan) = 0;
    /// Publishes the differences between table and stream in batches, and ends the stale state.
    virtual void load(const capture_plan& plan) = 0;
    virtual std::int64_t count_rows(const capture_plan& plan) = 0;
    /// Identifies the trims and deletions whose rows no engine has removed yet.
    virtual std::vector<std::int64_t> pending_sweeps() = 0;
    /// Erases the copies of removed events that a new backup would include.
    virtual void erase_remnants(const stream_range& streams) = 0;

protected:
    /// The caller must hold a lock that keeps the capture from changing. An empty version passes.
    void require_version(const std::string& stream, const std::string& version) {
        if (version.empty()) return;
        const capture_list captures = status();
        const capture_status* capture = captures.find(stream);
        if (capture == nullptr || capture->version != version) throw capture_changed();
    }

private:
    virtual std::vector<capture_record> read_records() = 0;

    std::optional<std::vector<capture_record>> records_;
};

} // namespace streamld::store
