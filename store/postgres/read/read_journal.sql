-- Returns the rows of read_entries(). The last one has the journal's head, epoch and origins. A renewal of the stream
-- epochs changes the journal's epoch by itself, because it may find no stream or precede the triggers of a dump.
PREPARE read_journal (bigint, text, bigint, text[], text[], boolean) AS
SELECT place, kind, stream, epoch, after, through,
    CASE WHEN kind = 1 THEN (
        SELECT close_reason
        FROM streamld.stream_identity AS i
        CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
        WHERE name = stream LIMIT 1
    ) END,
    CASE WHEN kind IS NULL THEN (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1) END,
    CASE WHEN kind IS NULL THEN (
        SELECT left(encode(sha256(convert_to(concat(min(value COLLATE "C"), ' ', max(value COLLATE "C")), 'UTF8')), 'hex'), 16)
        FROM streamld.meta
        WHERE key IN ('journal_epoch', 'epochs_renewed')) END,
    CASE WHEN kind IS NULL THEN (SELECT value FROM streamld.meta WHERE key = 'journal_origins') END
\if :has_current_functions
FROM streamld.read_entries($1, $2, $3, $4, $5, $6)
\else
FROM streamld.read_journal($1, $2, $3)
\endif
;
