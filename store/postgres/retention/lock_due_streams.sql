-- Locks at most $2 streams that have expired keys, and returns their ids.
-- Also returns the ids of deleted streams, so that their rows are removed. OFFSET 0 makes the
-- sort precede the locking, so that the limit also limits the locks.
PREPARE lock_due_streams (bigint, bigint) AS
SELECT ARRAY(
    SELECT stream_id
    FROM (
        SELECT stream_id
        FROM streamld.key_expiry AS x
        WHERE
\ir ../sql/is_due_expiry.sql
        ORDER BY expires_at
        OFFSET 0
    ) AS x
    WHERE coalesce(
        (SELECT true FROM streamld.stream_head WHERE stream_id = x.stream_id
         ORDER BY generation DESC LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED),
        (SELECT id FROM streamld.stream_identity WHERE id = x.stream_id) IS NULL)
    LIMIT $2)::text;
