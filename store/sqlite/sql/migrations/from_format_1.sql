-- The last step of the migration from format 1. store/sqlite/schema/migrate.cpp has already copied the rows to the new tables.

-- Add what happened while the store had no journal, or had lost the triggers that wrote it.
INSERT INTO streamld_add_entry
SELECT NULL, s.name, coalesce(j.head, 0), s.head, 0
FROM streamld_stream AS s
LEFT JOIN streamld_journal AS j ON j.position = s.last_position
WHERE s.head > coalesce(j.head, 0) AND s.last_published_at IS NOT NULL
ORDER BY s.name;

INSERT INTO streamld_add_entry
SELECT NULL, s.name, s.head, s.head, 1
FROM streamld_stream AS s
LEFT JOIN streamld_journal AS j ON j.position = s.last_position
WHERE s.is_closed AND j.kind IS NOT 1
ORDER BY s.name;
