-- Extends leases.
-- A locked row is being replaced or deleted, and waiting for it could deadlock.
PREPARE renew_leases (text[], text[], bigint[], bigint[]) AS
UPDATE streamld.key_expiry AS x
SET expires_at = date_part('epoch', now()) * 1000 + u.remaining
FROM unnest($1, $2, $3, $4) AS u (stream, key, owner, remaining)
CROSS JOIN LATERAL (
    SELECT ctid
    FROM streamld.key_expiry
    WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = u.stream)
        AND key = u.key AND (owner = u.owner::text OR key = '' AND expires_at < date_part('epoch', now()) * 1000 + u.remaining)
    FOR UPDATE SKIP LOCKED
) AS owned
WHERE x.ctid = owned.ctid;
