-- The condition under which the row x of key_expiry is due. $1 is expiry_request::since_outage or NULL. It is not a
-- function, because a gateway must also serve a schema that it is not allowed to update.
x.expires_at <= least(
    (date_part('epoch', now()) * 1000)::bigint,
    -- A search skips only so many rows that wait for their writers.
    (SELECT expires_at FROM streamld.key_expiry WHERE $1::bigint IS NOT NULL ORDER BY expires_at OFFSET 50000 LIMIT 1)
) AND CASE
    WHEN $1 IS NULL THEN true
    WHEN x.key = '' THEN (
        (SELECT created_at FROM streamld.stream_identity WHERE id = x.stream_id) < floor(date_part('epoch', now()) - $1 / 1000.0)
    ) IS NOT TRUE
    WHEN substr(x.owner, 1, 20) LIKE '% %' THEN
        split_part(substr(x.owner, 1, 20), ' ', 1)::bigint >= (SELECT date_part('epoch', now()) * 1000 - 2 * $1)
    ELSE true
END
