-- Returns an inspected_row (inspection.cpp) for each stream that exists.
PREPARE inspect_streams (text[], bigint[], bigint[], bigint[], boolean[], boolean[], boolean[], text, text) AS
SELECT u.place - 1, CASE WHEN u.cutoff IS NOT NULL THEN coalesce(next.sequence - 1, s.head) END, next.moment,
    slowest.saved, (SELECT min(name) FROM streamld.consumer WHERE stream_id = s.id AND saved = slowest.saved),
    (SELECT true FROM streamld.pattern_consumer LIMIT 1),
    -- The table exists only in a database that has had a capture.
    (SELECT has_table_privilege(to_regclass('streamld.capture'), 'SELECT')),
    (SELECT max(sequence) - 1 FROM streamld.event
     WHERE u.keeps_snapshot AND stream_id = s.id AND is_snapshot AND sequence > s.horizon),
    tombstone.sequence, tombstone.moment,
    (SELECT value FROM streamld.attribute WHERE u.expires AND stream_id = s.id AND name = $8),
    (SELECT true FROM streamld.meta WHERE key = $9 || u.name),
    r.name, r.is_prefix, r.count, r.age, r.bytes, r.expire_after, r.expire_at, r.guard_consumers,
    r.keep_latest, r.keep_from_snapshot, r.tombstone_age, r.close_after,
    s.epoch, s.head, s.horizon, s.is_closed, s.floor, s.purged_through, s.has_trimmed_snapshot, s.close_reason,
    s.created_at, s.last_event_at
FROM unnest($1, $2, $3, $4, $5, $6, $7) WITH ORDINALITY
    AS u (name, cutoff, old_through, scan_max, keeps_snapshot, keeps_latest, expires, place)
CROSS JOIN LATERAL (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE name = u.name LIMIT 1
) AS s
LEFT JOIN LATERAL (
    SELECT * FROM streamld.retention_rule WHERE NOT is_prefix AND name = u.name LIMIT 1
) AS r ON true
CROSS JOIN LATERAL (SELECT min(saved) AS saved FROM streamld.consumer WHERE stream_id = s.id) AS slowest
LEFT JOIN LATERAL (
    SELECT sequence, created_at * 1000 + coalesce(millisecond, 0) AS moment
    FROM streamld.event
    WHERE u.keeps_latest AND stream_id = s.id AND sequence > greatest(s.floor, s.purged_through)
        AND content_type = 'application/vnd.streamld.tombstone+json'
    ORDER BY sequence
    LIMIT 1
) AS tombstone ON true
LEFT JOIN LATERAL (
    SELECT sequence, created_at * 1000 + coalesce(millisecond, 0) AS moment
    FROM streamld.event
    WHERE u.cutoff IS NOT NULL AND stream_id = s.id AND sequence > greatest(s.horizon, u.old_through)
        AND (created_at * 1000 + coalesce(millisecond, 0) >= u.cutoff
            OR sequence > greatest(s.horizon, u.old_through) + u.scan_max)
    ORDER BY sequence
    LIMIT 1
) AS next ON true;
