#pragma once
// Generates the SQL that installs or removes the capture of one table. Only the table's own
// triggers refer to it, so a migration can still drop and rebuild it. Runs on the connection's
// thread, and changes nothing.

#include "store/capture/plan.hpp"
#include "store/sqlite/file/connection.hpp"

#include <map>
#include <string>

namespace streamld::store::sqlite {

/// The objects that all captures share.
[[nodiscard]] std::string capture_shared_script();
[[nodiscard]] std::string capture_install_script(connection& db, const capture_plan& plan);
[[nodiscard]] std::string capture_remove_script(const capture_plan& plan);

class capture_script {
public:
    capture_script(
        connection& db, const capture_plan& plan, comparison_depth depth = comparison_depth::tenants
    );

    /// Replaces each {placeholder} with a section of the *.template.sql files, or with a piece of
    /// this capture's SQL; see the constructor.
    [[nodiscard]] std::string fill(std::string_view text) const;

private:
    std::map<std::string_view, std::string> values_;
};

/// Whether the capture was removed, and no table has been rebuilt or altered since.
[[nodiscard]] bool has_removal_proof(connection& db, const std::string& stream);

} // namespace streamld::store::sqlite
