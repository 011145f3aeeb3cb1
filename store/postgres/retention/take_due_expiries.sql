-- Deletes at most $2 due expiries of the streams $1, and returns the stream, the key, and whether the expiry applies. It
-- must start after the streams are locked, so that it sees all events. A write would promote a mirror's copy, which gets
-- its tombstones and its end from upstream.
PREPARE take_due_expiries (text, bigint) AS
WITH due AS (
    DELETE FROM streamld.key_expiry
    WHERE ctid = ANY (ARRAY(
        SELECT ctid
        FROM streamld.key_expiry
        WHERE expires_at <= (date_part('epoch', now()) * 1000)::bigint AND stream_id = ANY ($1::bigint[])
        ORDER BY expires_at
        LIMIT $2
        FOR UPDATE SKIP LOCKED))
    RETURNING *
)
SELECT s.name, due.key, NOT s.is_closed AND NOT streamld.is_superseded(s.id, due.key, due.sequence, s.head)
    AND NOT EXISTS (SELECT 1 FROM streamld.attribute WHERE stream_id = s.id AND name = 'streamld.mirrored')
FROM due
LEFT JOIN LATERAL (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE id = due.stream_id LIMIT 1
) AS s ON true;
