#pragma once

// What `streamld verify` asks about the journal and deleted streams.

namespace streamld::store::sqlite::queries {

// Without GROUP BY, which would sort the whole journal in memory. Entries from before a deletion
// can be above the horizon if a mirror has rewound the stream.
inline constexpr const char* journal_of_kept_events = R"(
SELECT s.id, max(j.previous, s.horizon), j.head, s.horizon
FROM streamld_journal AS j
CROSS JOIN streamld_stream AS s ON s.name = j.stream
WHERE j.kind = 0 AND j.head > s.horizon
    AND j.position > coalesce((SELECT d.position FROM streamld_deleted AS d WHERE d.name = j.stream), 0)
ORDER BY j.position)";

inline constexpr const char* streams_with_events = R"(
SELECT name, id, head
FROM streamld_stream
WHERE head > horizon)";

inline constexpr const char* streams_below_deletion = R"(
SELECT s.name
FROM streamld_stream AS s
JOIN streamld_deleted AS d ON d.name = s.name
WHERE s.horizon < d.head)";

inline constexpr const char* streams_with_spare_id = R"(
SELECT s.name
FROM streamld_spare_id AS i
JOIN streamld_stream AS s ON s.id = i.id)";

} // namespace streamld::store::sqlite::queries
