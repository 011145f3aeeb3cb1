-- As read_pages.sql, for requests with offsets, kept events ($8) or a table of at most $9 keys. Each request reads the runs
-- from $10 to $11, whose first and last events are in $12 and $13. It costs up to four times as much.
-- The recursion handles one request per step, so no work is done after the pages have $7 bytes. `s` is the stream, and `r`
-- is the request within its bounds. `walk` finds a table's rows as in find_latest.sql. `p` selects the events without
-- reading their payloads, and skips the rows that the sweeper will delete. One event more than requested distinguishes a
-- full page from a complete one. Behind a pooler every call is planned, so the parts that no request needs are omitted.
PREPARE read_sparse_pages (
    text[], bigint[], bigint[], text[], bigint[], bigint[], bigint, boolean[], bigint[], int[], int[], bigint[], bigint[]
) AS
WITH RECURSIVE page (n, name, total, ids, scanned) AS (
    SELECT 1, NULL::text, 0::bigint, NULL::tid[], NULL::bigint
    UNION ALL
    SELECT n + 1, $1[n], total + CASE WHEN walk.resume_key IS NULL THEN coalesce(p.bytes, 0) ELSE least($6[n], $7 - total) END,
        p.ids,
        CASE WHEN walk.resume_key IS NULL AND $5[n] > 0 THEN coalesce(p.cut_at, greatest($2[n], r.through)) ELSE $2[n] END
    FROM page
    LEFT JOIN LATERAL (
        SELECT *
        FROM streamld.stream_identity AS i
        CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
        WHERE name = $1[n] LIMIT 1
    ) AS s ON true
    CROSS JOIN LATERAL (
        SELECT greatest($2[n], CASE WHEN $8[n] THEN s.floor ELSE s.horizon END) AS after,
            least($3[n], coalesce(s.head, 0)) AS through, $4[n] AS key, $9[n] AS keys_max
        OFFSET 0) AS r
    CROSS JOIN LATERAL (
\if :has_table
        SELECT array_agg(sequence ORDER BY sequence) FILTER (WHERE sequence > r.after) AS sequences,
            CASE WHEN count(*) = r.keys_max THEN min(key) END AS resume_key
        FROM (
            WITH RECURSIVE k AS (
                (SELECT key, sequence, content_type FROM streamld.event
                 WHERE stream_id = s.id AND key IS NOT NULL
                 ORDER BY key DESC, sequence DESC LIMIT 1)
                UNION ALL
                SELECT e.*
                FROM k
                CROSS JOIN LATERAL (
                    SELECT key, sequence, content_type FROM streamld.event
                    WHERE stream_id = s.id AND key < k.key
                    ORDER BY key DESC, sequence DESC LIMIT 1) AS e)
            SELECT key, CASE
                WHEN sequence > r.through THEN (
                    SELECT CASE WHEN (sequence > s.purged_through
                        OR content_type IS DISTINCT FROM 'application/vnd.streamld.tombstone+json')
                        THEN sequence END
                    FROM streamld.event
                    WHERE stream_id = s.id AND (key, sequence) <= (k.key, r.through) AND key >= k.key
                    ORDER BY key DESC, sequence DESC
                    LIMIT 1)
                WHEN (sequence > s.purged_through
                    OR content_type IS DISTINCT FROM 'application/vnd.streamld.tombstone+json') THEN sequence
            END AS sequence
            FROM k
            WHERE r.after < r.through
            LIMIT r.keys_max
        ) AS visited
\else
        SELECT NULL::bigint[] AS sequences, NULL::text AS resume_key
\endif
    ) AS walk
    CROSS JOIN LATERAL (
        SELECT array_agg(ctid ORDER BY sequence) FILTER (WHERE fits) AS ids, sum(size) FILTER (WHERE fits) AS bytes,
            CASE WHEN NOT every(fits) THEN max(sequence) FILTER (WHERE fits) END AS cut_at
        FROM (
            SELECT *, row_number() OVER before <= $5[n] AND sum(size) OVER before - size < $6[n] AS fits
            FROM (
                SELECT e.*
                FROM unnest(coalesce(walk.sequences, $12[$10[n]:$11[n]]), coalesce(walk.sequences, $13[$10[n]:$11[n]]))
                    WITH ORDINALITY AS run (first, last, place)
                CROSS JOIN LATERAL (
                    (SELECT ctid, sequence, octet_length(payload) + coalesce(octet_length(attributes), 0) AS size
                     FROM streamld.event
                     WHERE stream_id = s.id AND r.key = '' AND sequence > greatest(run.first - 1, r.after)
                        AND sequence <= least(run.last, r.through) AND CASE
                            WHEN sequence > s.horizon OR (r.keys_max > 0 AND r.through >= s.horizon) THEN true
                            WHEN key IS NULL OR (sequence <= s.purged_through AND content_type = 'application/vnd.streamld.tombstone+json')
                                THEN false
                            ELSE NOT streamld.is_superseded(s.id, key, sequence, s.horizon)
                        END
                     ORDER BY sequence
                     LIMIT $5[n] + 1)
\if :has_key
                    UNION ALL
                    (SELECT ctid, sequence, octet_length(payload) + coalesce(octet_length(attributes), 0) AS size
                     FROM streamld.event
                     WHERE stream_id = s.id AND r.key <> '' AND (key, sequence) > (r.key, r.after) AND key <= r.key
                        AND sequence <= least(run.last, r.through) AND CASE
                            WHEN sequence > s.horizon OR (r.keys_max > 0 AND r.through >= s.horizon) THEN true
                            WHEN key IS NULL OR (sequence <= s.purged_through AND content_type = 'application/vnd.streamld.tombstone+json')
                                THEN false
                            ELSE NOT streamld.is_superseded(s.id, key, sequence, s.horizon)
                        END
                     ORDER BY key, sequence
                     LIMIT $5[n] + 1)
\endif
                ) AS e
                WHERE walk.resume_key IS NULL
                ORDER BY run.place
                LIMIT $5[n] + 1
            ) AS candidate
            WINDOW before AS (ORDER BY sequence ROWS UNBOUNDED PRECEDING)
        ) AS measured
    ) AS p
    WHERE n <= cardinality($1) AND (n = 1 OR total < $7)
)
SELECT s.epoch, coalesce(s.head, d.head), coalesce(s.horizon, d.head), s.is_closed, coalesce(s.floor, d.head),
    s.purged_through, s.has_trimmed_snapshot, s.close_reason,
    e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_validated, e.content_type, e.key, e.payload, e.attributes,
    e.has_json_wrapper, CASE WHEN item.id IS NULL THEN page.scanned END
FROM page
CROSS JOIN unnest(array_append(page.ids, NULL)) WITH ORDINALITY AS item (id, place)
LEFT JOIN LATERAL (SELECT * FROM streamld.event WHERE ctid = item.id LIMIT 1) AS e ON true
LEFT JOIN LATERAL (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE item.id IS NULL AND name = page.name LIMIT 1
) AS s ON true
LEFT JOIN LATERAL (SELECT head FROM streamld.deleted_stream WHERE item.id IS NULL AND name = page.name LIMIT 1) AS d ON true
WHERE n > 1
ORDER BY n, item.place;
