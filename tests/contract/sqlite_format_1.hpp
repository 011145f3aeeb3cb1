#pragma once
// Creates a SQLite store in any state of format 1, with the scripts that earlier releases ran.

#include "support/commands.hpp"
#include "support/plain_sqlite.hpp"
#include "support/temp_dir.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

namespace streamld::tests {

inline constexpr int sqlite_additions = 13;

inline void create_format_1(const std::string& path, int additions = sqlite_additions) {
    const char* const fixtures = std::getenv("STREAMLD_TEST_FIXTURES");
    const std::string root = fixtures == nullptr ? "tests/fixtures" : fixtures;
    const temp_dir unpacked;
    const auto tar =
        run_command("tar -xzf '" + root + "/bb3e10a.tar.gz' -C '" + unpacked.path().string() + "'");
    BOOST_REQUIRE_MESSAGE(tar.status == 0, tar.output);
    const std::set<std::filesystem::path> scripts(
        std::filesystem::directory_iterator(unpacked.path() / "sqlite-schema"), {}
    );
    std::ostringstream sql;
    sql << "PRAGMA journal_mode = WAL; BEGIN;";
    for (const auto& script : scripts)
        if (std::stoi(script.filename()) <= additions) sql << std::ifstream(script).rdbuf();
    if (additions > 0)
        sql << "INSERT INTO streamld_meta VALUES ('additions', " << additions << ");";
    sql << "INSERT INTO streamld_meta VALUES ('schema_version', 1); COMMIT";
    plain_sqlite(path).run(sql.str());
}

} // namespace streamld::tests
