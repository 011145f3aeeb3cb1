-- Locks the streams $1 if they have the epochs $2, without waiting.
-- Saves the ID of each locked stream, or NULL, for the later statements of the transaction.
-- Returns the indexes of the skipped streams.
PREPARE lock_streams (text[], text[]) AS
WITH attempt AS MATERIALIZED (
    SELECT u.place, (
        SELECT stream_id
        FROM streamld.stream_head
        WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = u.name AND epoch = u.epoch)
        ORDER BY generation DESC
        LIMIT 1
        FOR NO KEY UPDATE SKIP LOCKED) AS id
    FROM unnest($1, $2) WITH ORDINALITY AS u (name, epoch, place)
)
SELECT unnest(skipped)
FROM (
    SELECT array_agg(place - 1) FILTER (WHERE id IS NULL) AS skipped,
        set_config('streamld.locked_ids', array_agg(id ORDER BY place)::text, true)
    FROM attempt
) AS saved;
