#pragma once
// The interface through which store/capture.cpp inspects and changes a database. Each engine
// implements it in admin/capture.cpp. All calls block, and throw store::error with a detail for the
// operator. Only install() and remove() write.

#include "store/capture_status.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace streamld::store {

struct source_table {
    std::string name; // On Postgres, it is qualified and quoted.
    std::string plain_name;
    std::vector<std::string> columns;
    std::vector<std::string> key;
    bool is_ordinary = true; // False for views, virtual tables and streamld's own tables.
    bool has_deferrable_key = false;
    bool has_row_security = false;
};

struct installed_capture {
    std::string stream;
    std::string table;
    std::string selection;
};

struct target_stream {
    bool has_events = false;
    bool is_closed = false;
    bool has_rule = false;
    bool keeps_latest = false;
};

struct capture_plan {
    source_table table;
    std::string stream;
    std::string name; // The prefix of the names of the capture's objects. It needs no quotes.
    std::string selection;
    std::vector<std::string> columns;
};

class capture_database {
public:
    virtual ~capture_database() = default;

    virtual std::optional<source_table> find_table(const std::string& name) = 0;
    virtual target_stream inspect_stream(const std::string& stream) = 0;
    virtual std::vector<installed_capture> captures() = 0;
    virtual capture_list status() = 0;

    /// The scripts contain no transaction control, so that a migration tool can run them.
    virtual std::string install_sql(const capture_plan& plan) = 0;
    virtual std::string remove_sql(const capture_plan& plan) = 0;

    /// Creates the store if necessary. Returns the number of rows in the stream after the load.
    virtual std::int64_t install(const capture_plan& plan) = 0;
    virtual void remove(const capture_plan& plan) = 0;
};

} // namespace streamld::store
