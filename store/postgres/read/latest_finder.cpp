#include "store/postgres/read/latest_finder.hpp"

#include "store/postgres/libpq/column_arrays.hpp"
#include "store/postgres/sql_files.hpp"

#include <string>
#include <utility>

namespace streamld::store::postgres {

namespace {

/// Consecutive offsets form a run, which costs one index lookup. A table's runs come from its walk.
std::vector<std::pair<offset_t, offset_t>> runs_of(const read_request& request) {
    if (request.table_keys_max > 0) return {};
    if (request.offsets.empty()) return {{1, request.through}};
    std::vector<std::pair<offset_t, offset_t>> runs;
    for (const offset_t offset : request.offsets) {
        if (offset <= request.after) continue;
        if (runs.empty() || runs.back().second != offset - 1) runs.emplace_back(offset, offset);
        runs.back().second = offset;
    }
    return runs;
}

} // namespace

query sparse_pages_query(query pages, const std::vector<read_request>& requests) {
    column_arrays options{type_oid::boolean, type_oid::int8, type_oid::int4, type_oid::int4};
    column_arrays runs{type_oid::int8, type_oid::int8};
    std::int32_t last_run = 0;
    bool has_table = false;
    bool has_key = false;
    for (const read_request& request : requests) {
        const std::int32_t first_run = last_run + 1;
        for (const auto& [first, last] : runs_of(request)) {
            runs.add_row(first, last);
            ++last_run;
        }
        options.add_row(
            request.includes_kept, as_limit(request.table_keys_max), first_run, last_run
        );
        has_table |= request.table_keys_max > 0;
        has_key |= !request.key.empty();
    }
    options.bind_to(pages); // $8 to $11
    runs.bind_to(pages);    // $12 and $13
    const auto parts = std::string(has_table ? ":has_table " : "") + (has_key ? ":has_key" : "");
    pages.set_sql(query_file("read/read_sparse_pages", parts));
    return pages;
}

query latest_query(const latest_request& request) {
    array_builder keys(type_oid::text);
    for (const std::string& key : request.keys)
        keys.add(key);
    query search(query_file("read/find_latest", request.resume_key.empty() ? "" : ":resumes"));
    search.text(request.stream).integer(request.after).integer(request.through);
    search.integer(as_limit(request.offsets_max)).boolean(request.includes_keyless);
    search.array(std::move(keys)).integer(as_limit(request.step_keys_max)).text(request.resume_key);
    return search;
}

} // namespace streamld::store::postgres
