#pragma once
// Generates the SQL that installs or removes the capture of one table. Only the table's own
// triggers refer to it, so a migration can still drop and rebuild it. Runs on the connection's
// thread, and changes nothing.

#include "store/capture/database.hpp"
#include "store/sqlite/file/connection.hpp"

#include <map>
#include <string>

namespace streamld::store::sqlite {

/// The objects that all captures share.
[[nodiscard]] std::string capture_shared_script();
[[nodiscard]] std::string capture_remove_script(const capture_plan& plan);

class capture_script {
public:
    capture_script(connection& db, const capture_plan& plan);

    /// Replaces the triggers and the capture's record.
    [[nodiscard]] std::string install(bool sets_rule) const;
    /// Publishes the differences between table and stream, in the transaction of install().
    [[nodiscard]] std::string load() const;
    /// For a template. Fails if another table or column has filled the streams.
    [[nodiscard]] std::string check_history() const;

    /// Replaces each {placeholder} with a piece of this capture's SQL; see the constructor.
    [[nodiscard]] std::string fill(std::string_view text) const;

private:
    std::map<std::string_view, std::string> values_;
};

} // namespace streamld::store::sqlite
