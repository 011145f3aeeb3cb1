#pragma once
// The key `capture_removed:STREAM` of streamld_meta proves that the table of a removed capture has
// not been rebuilt or altered, while its value equals the schema's stamp. Pure.

#include <string>

namespace streamld::store::sqlite {

/// A restored dump counts its versions from the start, so the version alone could match by chance.
inline constexpr const char* schema_stamp_sql =
    "(SELECT schema_version || ' ' || (SELECT sum(rowid * (rootpage + length(sql))) FROM "
    "sqlite_master) FROM pragma_schema_version)";

/// Wraps statements that change the schema, but none of the application's tables. They must run in
/// one transaction.
[[nodiscard]] inline std::string keeping_removal_proofs(const std::string& statements) {
    const std::string stamp = schema_stamp_sql;
    return "DELETE FROM streamld_meta WHERE key GLOB 'capture_removed:*' AND value <> " + stamp +
           ";\n" + statements + "\nUPDATE streamld_meta SET value = " + stamp +
           " WHERE key GLOB 'capture_removed:*';";
}

} // namespace streamld::store::sqlite
