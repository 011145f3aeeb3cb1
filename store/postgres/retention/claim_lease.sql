-- Acquires or renews the lease $1 for the owner $2, for $3 milliseconds.
-- A lease is a row, because a pooler does not preserve session locks. Its value is the owner,
-- the expiry time and the report $4. A time in the distant future means that the server's clock
-- was set back. A failed claim normally writes nothing, and two simultaneous claims cannot both
-- succeed.
PREPARE claim_lease (text, text, bigint, text) AS
WITH seen AS (
    SELECT value, split_part(value, ' ', 1) AS owner,
        split_part(value, ' ', 2)::bigint - date_part('epoch', now()) * 1000 AS remaining
    FROM streamld.meta
    WHERE key = $1
)
INSERT INTO streamld.meta AS m (key, value)
SELECT $1, $2 || ' ' || floor(date_part('epoch', now()) * 1000 + $3)::bigint || ' ' || $4
FROM streamld.require_schema(), set_config('synchronous_commit', 'local', true) AS local_commit
WHERE NOT EXISTS (SELECT 1 FROM seen WHERE owner <> $2 AND remaining BETWEEN 0 AND 10000)
ON CONFLICT (key) DO UPDATE
SET value = excluded.value
WHERE m.value = (SELECT value FROM seen);
