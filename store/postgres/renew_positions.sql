-- The saved positions of pattern consumers were restored together with the journal, so only their epoch is outdated.
-- Before a renewal, this notes the journals whose positions are valid, in the format of journal_origins.hpp.
-- After it, this gives those positions the new epoch, which is computed as in read/read_journal.sql.
PREPARE renew_positions AS
WITH journal AS (
    SELECT left(encode(sha256(convert_to(concat(min(value COLLATE "C"), ' ', max(value COLLATE "C")), 'UTF8')), 'hex'), 16) AS epoch
    FROM streamld.meta
    WHERE key IN ('journal_epoch', 'epochs_renewed')
)
\if :is_before
SELECT set_config('streamld.valid_journals', concat(epoch, ' ', (SELECT max(head) FROM streamld.journal_head),
    (SELECT substr(value, 17) FROM streamld.meta WHERE key = 'journal_origins' AND starts_with(value, epoch))), true)
FROM journal
\else
UPDATE streamld.pattern_consumer
SET position = epoch || substr(position, 17)
FROM journal
WHERE NOT starts_with(position, epoch) AND EXISTS (
    SELECT
    FROM regexp_matches(current_setting('streamld.valid_journals'), '([0-9a-f]{16}) ([0-9]+)', 'g') AS origin
    WHERE left(position, 16) = origin[1] AND substring(position, '-([0-9]+)')::numeric <= origin[2]::numeric)
\endif
;
