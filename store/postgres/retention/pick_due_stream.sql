-- Returns the name of a stream that has a due expiry. The choice is random, so that a stream that stays locked does not
-- block the others.
PREPARE pick_due_stream (bigint) AS
SELECT name
FROM (
    SELECT (SELECT name FROM streamld.stream_identity WHERE id = stream_id)
    FROM streamld.key_expiry AS x
    WHERE NOT current_setting('transaction_read_only')::boolean AND
\ir is_due_expiry.sql
    ORDER BY expires_at
    LIMIT 1000
) AS due
ORDER BY random()
LIMIT 1;
