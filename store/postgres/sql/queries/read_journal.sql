-- Returns the rows of read_journal(). The last one has the journal's head, epoch and origins. A renewal of the stream
-- epochs changes the journal's epoch by itself, because it may find no stream or precede the triggers of a dump.
-- A narrowed read returns only the entries of the streams $4 and the prefixes $5. If those match too many streams for a
-- merge, it falls back to the prefix $2.
PREPARE read_journal (bigint, text, bigint, text[], text[]) AS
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
\if :is_narrowed
FROM (
    WITH wanted AS MATERIALIZED (
        SELECT (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1) AS newest, ARRAY(
            SELECT id
            FROM (
                SELECT low, low FROM unnest($4) AS low
                UNION ALL
                SELECT low, low || repeat(chr(1114111), 128) FROM unnest($5) AS low
            ) AS r (low, high)
            CROSS JOIN LATERAL (
                SELECT id FROM streamld.stream_identity WHERE name BETWEEN r.low AND r.high
                UNION ALL
                SELECT stream_id FROM streamld.deleted_stream WHERE name BETWEEN r.low AND r.high
                LIMIT 4096
            ) AS s
            LIMIT 4096) AS ids
    ), merged AS MATERIALIZED (
        SELECT newest, streamld.merge_positions(ids, $1, newest, $3) AS positions
        FROM wanted
        WHERE cardinality(ids) < 4096 AND $3 > 0 AND $1 < newest
    )
    SELECT j.position AS place, j.kind, named.name AS stream, named.epoch, j.after, j.through
    FROM streamld.journal AS j
    CROSS JOIN LATERAL (
        SELECT s.name, s.epoch FROM streamld.stream AS s WHERE j.kind <> 2 AND s.id = j.stream_id AND s.horizon <= j.through
        UNION ALL
        SELECT d.name, '' FROM streamld.deleted_stream AS d WHERE j.kind = 2 AND d.stream_id = j.stream_id
        LIMIT 1
    ) AS named
    WHERE j.position = ANY ((SELECT positions FROM merged)::bigint[])
    UNION ALL
    SELECT coalesce(positions[$3], newest), NULL, NULL, NULL, NULL, NULL FROM merged
    UNION ALL
    SELECT * FROM streamld.read_journal($1, $2, $3) WHERE NOT EXISTS (SELECT FROM merged)
) AS entries
ORDER BY place, kind
\else
FROM streamld.read_journal($1, $2, $3)
\endif
;
