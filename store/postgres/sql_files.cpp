#include "store/postgres/sql_files.hpp"

#include "store/common/embedded_sql.hpp"

#include <filesystem>
#include <map>
#include <sstream>

namespace streamld::store::postgres {

namespace {

std::string expand_file(const std::filesystem::path& path, std::string_view variables) {
    std::istringstream lines((std::string(embedded_sql(path.native()))));
    std::string sql;
    bool is_active = true;
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("\\if "))
            is_active = variables.find(line.substr(4)) != std::string_view::npos;
        else if (line == "\\else")
            is_active = !is_active;
        else if (line == "\\endif")
            is_active = true;
        else if (is_active && line.starts_with("\\ir "))
            sql += expand_file((path.parent_path() / line.substr(4)).lexically_normal(), {}) + '\n';
        else if (is_active)
            sql += line + '\n';
    }
    return sql;
}

} // namespace

std::string sql_file(const std::string& path) {
    return expand_file("postgres/sql/" + path, {});
}

std::string query_file(const std::string& name, const std::string& variables) {
    thread_local std::map<std::string, std::string> cache;
    std::string& statement = cache[name + variables];
    if (statement.empty()) {
        constexpr std::string_view header_end = " AS\n";
        const std::string file = expand_file("postgres/" + name + ".sql", variables);
        const auto start = file.find(header_end, file.find("PREPARE ")) + header_end.size();
        statement = file.substr(start, file.rfind(';') - start);
    }
    return statement;
}

} // namespace streamld::store::postgres
