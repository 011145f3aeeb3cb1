-- Returns the name of a stream that has a due expiry, or NULL, and whether the database is read-only. The name of a deleted
-- stream is empty. The choice is random, so that a stream that stays locked does not block the others.
PREPARE pick_due_stream (bigint) AS
SELECT (
    SELECT coalesce((SELECT name FROM streamld.stream_identity WHERE id = stream_id), '')
    FROM (
        SELECT stream_id
        FROM streamld.key_expiry AS x
        WHERE
\ir ../sql/is_due_expiry.sql
        ORDER BY expires_at
        LIMIT 1000
    ) AS due
    ORDER BY random()
    LIMIT 1
), current_setting('transaction_read_only')::boolean;
