#include "store/postgres/admin/carried_lives.hpp"

#include <utility>

namespace streamld::store::postgres {

namespace {

constexpr const char* carried_deletions = R"(
SELECT d.name, d.head
FROM streamld.deleted_stream AS d
WHERE d.name >= $1 AND NOT EXISTS (SELECT 1 FROM streamld.stream_identity AS i WHERE i.name = d.name)
ORDER BY d.name
LIMIT 1000)";

constexpr const char* carried_attributes = R"(
SELECT a.name, a.value
FROM streamld.stream_identity AS i
JOIN streamld.attribute AS a ON a.stream_id = i.id
WHERE i.name = $1 AND a.name >= $2
ORDER BY a.name
LIMIT 1000)";

} // namespace

std::vector<deleted_stream> list_deleted_streams(blocking_connection& db, const std::string& from) {
    query list(carried_deletions);
    list.text(as_lower_bound(from));
    const result rows = db.ask(std::move(list));
    std::vector<deleted_stream> found;
    for (int row = 0; row < rows.rows(); ++row)
        found.push_back({rows.text(row, 0), rows.integer(row, 1)});
    return found;
}

stream_attributes
list_attributes(blocking_connection& db, const std::string& stream, const std::string& from) {
    query list(carried_attributes);
    list.text(stream).text(as_lower_bound(from));
    const result rows = db.ask(std::move(list));
    stream_attributes found;
    for (int row = 0; row < rows.rows(); ++row)
        found.emplace(rows.text(row, 0), rows.text(row, 1));
    return found;
}

query carry_deletion_query(const deleted_stream& gone) {
    query call("SELECT streamld.import_deletion($1, $2)");
    call.text(gone.stream).integer(gone.head);
    return call;
}

} // namespace streamld::store::postgres
