-- Implements latest_request (store/backend/log_reader.hpp). `s` is the stream, and `r` is the request within its bounds.
-- newest_per_key() cannot work in steps, so it is called only if it will use a checkpoint. `walk` visits at most r.keys_max
-- keys. It reads event_key backward, so that one lookup usually finds both the next key and its newest event.
-- A checkpoint has all keys, so it serves a prefix only if that may have a quarter of them.
PREPARE find_latest (text, bigint, bigint, bigint, boolean, text[], bigint, text, text, bigint) AS
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.floor, s.purged_through, s.has_trimmed_snapshot, s.close_reason,
    array_to_string(ARRAY(
    SELECT sequence
    FROM (
        SELECT unnest(walk.sequences)
        UNION ALL
        SELECT sequence
        FROM streamld.newest_per_key(s.id, r.after, r.through, s.purged_through, NULL)
        WHERE r.method = 'checkpoint'
        UNION ALL (
            SELECT (
                SELECT CASE WHEN (sequence > s.purged_through
                    OR content_type IS DISTINCT FROM 'application/vnd.streamld.tombstone+json')
                    THEN sequence END
                FROM streamld.event
                WHERE stream_id = s.id AND (key, sequence) <= (k.key, r.through) AND key >= k.key
                ORDER BY key DESC, sequence DESC
                LIMIT 1)
            FROM unnest($6) AS k (key)
            OFFSET 0)
        UNION ALL (
            SELECT DISTINCT ON (key) CASE WHEN key ^@ $9 AND
                (sequence > s.purged_through
                    OR content_type IS DISTINCT FROM 'application/vnd.streamld.tombstone+json') THEN sequence END
            FROM (
                SELECT key, sequence, content_type
                FROM streamld.event
                WHERE r.method = 'scan' AND stream_id = s.id AND sequence > r.after AND sequence <= r.through
                ORDER BY sequence
                OFFSET 0) AS e
            ORDER BY key, e.sequence DESC)
        UNION ALL (
            SELECT sequence
            FROM streamld.event
            WHERE $5 AND stream_id = s.id AND key IS NULL AND sequence > greatest($2, s.horizon) AND sequence <= r.through
            ORDER BY sequence DESC
            LIMIT 1)
    ) AS found (sequence)
    WHERE sequence > r.after
    ORDER BY sequence
    LIMIT $4), ','), walk.resume_key, r.excluded_through
FROM (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE name = $1 LIMIT 1
) AS s
CROSS JOIN LATERAL (
    SELECT b.*, nullif($7, 0) AS keys_max, CASE
        WHEN cardinality($6) > 0 THEN 'keys'
        WHEN b.through - b.after <= 1024 OR $10 > 0 THEN 'scan'
        WHEN EXISTS (
            SELECT
            FROM streamld.key_checkpoint AS c
            WHERE stream_id = s.id AND keys IS NOT NULL
                AND c.through BETWEEN greatest(s.purged_through, b.through - 10 * key_count) AND b.through
\if :has_upper_key
                AND ($9 = '' OR EXISTS (
                    SELECT FROM streamld.event WHERE stream_id = s.id AND key >= $9 AND key < $8 OFFSET key_count / 4))
\endif
            ) THEN 'checkpoint'
        ELSE 'walk'
    END AS method
    FROM (
        SELECT greatest($2, s.floor, excluded.sequence) AS after, least($3, s.head) AS through,
            coalesce(excluded.sequence, 0) AS excluded_through
        FROM (SELECT (
            SELECT sequence
            FROM streamld.event
            WHERE $10 > 0 AND stream_id = s.id AND sequence > greatest($2, s.floor) AND sequence <= least($3, s.head)
            ORDER BY sequence DESC
            LIMIT 1 OFFSET $10) OFFSET 0
        ) AS excluded (sequence)
    ) AS b
    OFFSET 0) AS r
CROSS JOIN LATERAL (
    SELECT array_agg(sequence ORDER BY sequence) FILTER (WHERE sequence > r.after) AS sequences,
        CASE WHEN count(*) = r.keys_max THEN min(key) END AS resume_key
    FROM (
        WITH RECURSIVE k AS (
            (SELECT key, sequence, content_type FROM streamld.event
             WHERE stream_id = s.id AND r.method = 'walk' AND key >= $9
\if :has_upper_key
                AND key < $8
\endif
             ORDER BY key DESC, sequence DESC LIMIT 1)
            UNION ALL
            SELECT e.*
            FROM k
            CROSS JOIN LATERAL (
                SELECT key, sequence, content_type FROM streamld.event
                WHERE stream_id = s.id AND key < k.key AND key >= $9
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
) AS walk;
