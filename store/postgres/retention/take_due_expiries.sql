-- Deletes at most $3 due expiries of the streams $2, up to the one whose payload reaches $4 bytes in total. Returns the
-- stream, the key, the owner, and whether the expiry applies. It must start after the streams are locked, so that it sees
-- all events. A write would promote a mirror's copy, which gets its tombstones and its end from upstream.
PREPARE take_due_expiries (bigint, text, bigint, bigint) AS
WITH locked AS (
    SELECT ctid, expires_at, coalesce(octet_length(owner), 0) AS bytes
    FROM streamld.key_expiry AS x
    WHERE stream_id = ANY ($2::bigint[]) AND
\ir ../sql/is_due_expiry.sql
    ORDER BY expires_at
    LIMIT $3
    FOR UPDATE SKIP LOCKED
), due AS (
    DELETE FROM streamld.key_expiry
    WHERE ctid = ANY (ARRAY(
        SELECT ctid
        FROM (SELECT ctid, sum(bytes) OVER (ORDER BY expires_at ROWS UNBOUNDED PRECEDING) - bytes AS before FROM locked) AS summed
        WHERE before < $4))
    RETURNING *
)
SELECT s.name, due.key, coalesce(due.owner, ''), NOT s.is_closed AND NOT streamld.is_superseded(s.id, due.key, due.sequence, s.head)
    AND NOT EXISTS (SELECT 1 FROM streamld.attribute WHERE stream_id = s.id AND name = 'streamld.mirrored')
FROM due
LEFT JOIN LATERAL (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE id = due.stream_id LIMIT 1
) AS s ON true;
