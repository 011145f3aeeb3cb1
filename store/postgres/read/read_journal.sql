-- Returns the rows of read_entries(). The last one has the journal's head, epoch and origins. A renewal of the stream
-- epochs changes the journal's epoch by itself, because it may find no stream or precede the triggers of a dump.
-- That function looks up the stream of each entry. If a long page wants a good part of the next entries, a scan of $7
-- entries replaces it, and returns one row for each stream and kind. That row has the stream's horizon in `after`,
-- and the entries in `packed`. IS TRUE keeps the planner from searching by name.
PREPARE read_journal (bigint, text, bigint, text[], text[], boolean, bigint) AS
\if :is_long
WITH sample AS MATERIALIZED (
    SELECT count(*) >= 8 AS is_dense
    FROM (SELECT stream_id FROM streamld.journal WHERE position > greatest($1, 0) ORDER BY position LIMIT 64) AS j
    CROSS JOIN LATERAL (SELECT name FROM streamld.stream_identity WHERE id = j.stream_id LIMIT 1) AS i
    WHERE name ^@ $2 AND (cardinality($4 || $5) = 0 OR name = ANY ($4) OR name ^@ ANY ($5))
), scanned AS MATERIALIZED (
    (SELECT position, stream_id, kind, after, through FROM streamld.journal WHERE position > greatest($1, 0) ORDER BY 1 LIMIT $7)
    UNION ALL (
        SELECT -position, -stream_id, kind, after, through
        FROM (SELECT * FROM streamld.journal WHERE $6 AND position < -greatest($1, 0) ORDER BY position DESC LIMIT $7) AS archived
        ORDER BY 1)
    ORDER BY 1
    LIMIT $7
), named AS (
    SELECT kind, name, epoch, horizon, packed
    FROM (
        SELECT stream_id, kind, string_agg(int8send(position) || int8send(after) || int8send(through), '') AS packed
        FROM scanned
        GROUP BY stream_id, kind
    ) AS j
    CROSS JOIN LATERAL (
        SELECT name, epoch, horizon FROM streamld.stream WHERE j.kind <> 2 AND id = j.stream_id AND (name ^@ $2) IS TRUE
        UNION ALL
        SELECT name, '', 0 FROM streamld.deleted_stream WHERE j.kind = 2 AND $6 AND stream_id = j.stream_id AND (name ^@ $2) IS TRUE
        LIMIT 1
    ) AS s
)
\endif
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
    CASE WHEN kind IS NULL THEN (SELECT value FROM streamld.meta WHERE key = 'journal_origins') END,
    packed
FROM (
    SELECT *, NULL::bytea AS packed FROM streamld.read_entries($1, $2, $3, $4, $5, $6)
\if :is_long
    WHERE NOT (TABLE sample)
    UNION ALL
    SELECT 0, kind, name, epoch, horizon, 0, packed FROM named WHERE (TABLE sample)
    UNION ALL
    SELECT coalesce(
            (SELECT max(position) FROM scanned HAVING count(*) = $7),
            (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1)),
        NULL, NULL, NULL, NULL, NULL, NULL
    WHERE (TABLE sample)
\endif
) AS page;
