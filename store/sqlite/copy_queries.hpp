#pragma once

// The statements about a mirror's copies (store/common/copy_marks.hpp). Each finds its rows in one
// table by a unique key, so statistics cannot change its plan.

namespace streamld::store::sqlite::queries {

// ?2 is the prefix of renewed epochs. The caller's publish raises `changed`.
inline constexpr const char* renew_one_epoch = R"(
UPDATE streamld_stream
SET epoch = ?2 || lower(hex(randomblob(5)))
WHERE id = ?1
RETURNING epoch)";

inline constexpr const char* remove_attribute = R"(
DELETE FROM streamld_attribute
WHERE stream = ?1 AND name = ?2)";

inline constexpr const char* adopt_epoch = R"(
UPDATE streamld_stream
SET epoch = ?2, changed = 1 + (SELECT max(changed) FROM streamld_stream)
WHERE id = ?1)";

inline constexpr const char* lower_deleted_head = R"(
UPDATE streamld_deleted
SET head = ?2
WHERE name = ?1)";

inline constexpr const char* lower_deletion_entry = R"(
UPDATE streamld_journal
SET previous = ?2, head = ?2
WHERE position = (SELECT position FROM streamld_deleted WHERE name = ?1))";

inline constexpr const char* find_note = R"(
SELECT value
FROM streamld_meta
WHERE key = ?1)";

inline constexpr const char* save_note = R"(
INSERT OR REPLACE INTO streamld_meta (key, value)
VALUES (?1, ?2))";

} // namespace streamld::store::sqlite::queries
