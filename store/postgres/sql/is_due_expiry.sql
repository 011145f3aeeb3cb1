-- The condition under which the row x of key_expiry is due. $1 is expiry_request::since_outage or NULL. It is not a
-- function, because a gateway must also serve a schema that it is not allowed to update.
x.expires_at <= (date_part('epoch', now()) * 1000)::bigint AND CASE
    WHEN $1::bigint IS NULL THEN true
    WHEN x.key = '' THEN (
        (SELECT created_at FROM streamld.stream_identity WHERE id = x.stream_id) < floor(date_part('epoch', now()) - $1 / 1000.0)
    ) IS NOT TRUE
    ELSE (substring(substr(x.owner, 1, 20), '^([0-9]+) ')::bigint < date_part('epoch', now()) * 1000 - 2 * $1) IS NOT TRUE
END
