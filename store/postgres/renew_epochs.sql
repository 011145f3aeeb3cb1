-- Renews every stream's epoch, unless another process has done so since the renewal $1, and counts
-- the streams. `meta` keeps the ID of the transaction that did it. A row that a dump brought was
-- written by a different transaction, and does not count; see watch/database_state.sql.
PREPARE renew_epochs (text, text) AS
WITH noted AS (
    INSERT INTO streamld.meta (key, value)
    SELECT 'epochs_renewed', pg_current_xact_id()::text
    WHERE NOT EXISTS (
        SELECT 1
        FROM streamld.meta
        WHERE CASE WHEN key = 'epochs_renewed' THEN xmin = value::xid8::xid AND value::xid8 > $1::text::xid8 END
            AND NOT EXISTS (SELECT 1 FROM streamld.meta AS other WHERE other.key = 'schema_version' AND other.xmin = meta.xmin))
    ON CONFLICT (key) DO UPDATE
    SET value = excluded.value
    RETURNING key
), renewed AS (
    UPDATE streamld.stream_identity
    SET epoch = $2 || left(replace(gen_random_uuid()::text, '-', ''), 10)
    WHERE EXISTS (SELECT 1 FROM noted)
    RETURNING id
)
SELECT count(*), pg_notify('streamld', '*')
FROM renewed;
