-- Publishing by a gateway.

-- As append_events() for one event without attributes, an expected head or a wait. The usual case needs no arrays, and
-- costs a quarter less: the stream is open, unlocked and no mirror's copy, and the idempotency key is new.
CREATE OR REPLACE FUNCTION streamld.append_event(
    p_stream text, p_token text, p_fingerprint bytea, p_key text, p_is_snapshot boolean, p_content_type text, p_payload bytea,
    OUT status int, OUT first bigint, OUT last bigint, OUT created_at_ms bigint, OUT head bigint, OUT epoch text
)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
AS $$
#variable_conflict use_column
DECLARE
    id bigint;
    head_row tid;
    new_head bigint;
    is_usual boolean;
BEGIN
    -- The last condition is that of require_schema().
    SELECT i.id, i.epoch, h.ctid, h.head + 1
    INTO id, epoch, head_row, new_head
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (
        SELECT ctid, head, is_closed
        FROM streamld.stream_head
        WHERE stream_id = i.id
        ORDER BY generation DESC
        LIMIT 1
        FOR NO KEY UPDATE SKIP LOCKED
    ) AS h
    WHERE i.name = p_stream AND NOT h.is_closed AND h.head < 9007199254740991
        AND (SELECT true FROM streamld.attribute WHERE stream_id = i.id AND name = 'streamld.mirrored') IS NULL
        AND EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = 'queue_sweep');
    is_usual := FOUND;
    created_at_ms := floor(date_part('epoch', clock_timestamp()) * 1000);
    IF is_usual AND p_token IS NOT NULL THEN
        INSERT INTO streamld.idempotency (stream_id, token, fingerprint, first, last, created_at)
        VALUES (id, p_token, p_fingerprint, new_head, new_head, created_at_ms / 1000)
        ON CONFLICT DO NOTHING;
        is_usual := FOUND;
    END IF;
    IF NOT is_usual THEN
        SELECT *
        INTO status, first, last, created_at_ms, head, epoch
        FROM streamld.append_events(ARRAY[p_stream], '{1}', '{1}', '{NULL}', ARRAY[p_token], ARRAY[p_fingerprint], '{f}',
            '{1}', '{1}', ARRAY[p_key], ARRAY[p_is_snapshot], ARRAY[p_content_type], ARRAY[p_payload], '{NULL}', '{NULL}', 0);
        RETURN;
    END IF;
    UPDATE streamld.stream_head
    SET head = new_head, generation = new_head / 32, last_event_at = created_at_ms / 1000
    WHERE ctid = head_row;
    INSERT INTO streamld.journal_queue (stream_ids, afters, throughs, kind)
    VALUES (ARRAY[id], ARRAY[new_head - 1], ARRAY[new_head], 0);
    INSERT INTO streamld.event (stream_id, sequence, created_at, millisecond, is_snapshot, content_type, key, payload)
    VALUES (id, new_head, created_at_ms / 1000, created_at_ms % 1000, p_is_snapshot, p_content_type, p_key, p_payload);
    status := 0;
    first := new_head;
    last := new_head;
    head := new_head;
END
$$;

-- Stores a group of publishes and returns one row for each, in order. `status` is an append_verdict
-- (store/postgres/append/append_group.hpp). A rejected publish stores nothing.
CREATE OR REPLACE FUNCTION streamld.append_events(
    -- One element per stream, in byte order, which is the locking order.
    p_streams text[],
    -- One element per publish. Only a stream's first publish can expect a head, and only its last one can close it.
    p_stream_indexes int[], p_counts int[], p_expected_heads bigint[], p_tokens text[], p_fingerprints bytea[],
    p_closes boolean[],
    -- One element per event. p_ordinals counts from 1 within each publish.
    p_publish_indexes int[], p_ordinals int[], p_keys text[], p_snapshots boolean[], p_content_types text[],
    p_payloads bytea[], p_attributes text[], p_json_wrappers boolean[],
    -- The lock timeout. If it is 0, streams that another transaction has locked are skipped.
    p_wait_ms int
)
RETURNS TABLE (status int, first bigint, last bigint, created_at_ms bigint, head bigint, epoch text)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off
AS $$
#variable_conflict use_column
DECLARE
    now_ms bigint;
    -- One element per stream; NULL if the stream is not locked.
    ids bigint[];
    head_rows tid[];
    old_heads bigint[];
    heads bigint[];
    epochs text[];
    closed boolean[];
    unused boolean[]; -- The stream has had no event since it was created.
    copies bigint[];  -- The ids of the streams that are a mirror's copies.
    closing bigint[]; -- The ids of the streams that this call closes.
    -- One element per publish; 0 if the publish is not stored.
    firsts bigint[] := array_fill(0::bigint, ARRAY[cardinality(p_counts)]);
    s int;
    earlier record;
BEGIN
    PERFORM streamld.require_schema();
    -- A publish that expects a head other than 0 does not create its stream.
    IF p_wait_ms > 0 THEN
        PERFORM set_config('lock_timeout', p_wait_ms::text, true);
        FOR wanted IN 1..cardinality(p_streams) LOOP
            IF 0 < ALL (SELECT coalesce(u.head, 0) FROM unnest(p_stream_indexes, p_expected_heads) AS u (stream, head)
                        WHERE u.stream = wanted) THEN
                PERFORM streamld.lock_stream(p_streams[wanted]);
            ELSE
                PERFORM streamld.lock_or_create(p_streams[wanted]);
            END IF;
        END LOOP;
    END IF;
    FOR pass IN 1..2 LOOP
        SELECT array_agg(l.id), array_agg(l.ctid), array_agg(l.head), array_agg(l.epoch), array_agg(l.is_closed),
            array_agg(l.last_event_at IS NULL),
            (SELECT array_agg(stream_id) FROM streamld.attribute
             WHERE stream_id = ANY (array_agg(l.id)) AND name = 'streamld.mirrored')
        INTO ids, head_rows, heads, epochs, closed, unused, copies
        FROM unnest(p_streams) AS u (name)
        LEFT JOIN LATERAL (
            SELECT i.id, i.epoch, h.*
            FROM streamld.stream_identity AS i
            CROSS JOIN LATERAL (
                SELECT t.ctid, t.head, t.is_closed, t.last_event_at
                FROM streamld.stream_head AS t
                WHERE t.stream_id = i.id
                ORDER BY t.generation DESC
                LIMIT 1
                FOR NO KEY UPDATE SKIP LOCKED
            ) AS h
            WHERE i.name = u.name
            LIMIT 1
        ) AS l ON true;
        EXIT WHEN array_position(ids, NULL) IS NULL OR pass = 2 OR p_wait_ms > 0;

        WITH created AS (
            INSERT INTO streamld.stream_identity (name)
            SELECT m.name
            FROM (
                SELECT DISTINCT p_streams[u.stream] AS name
                FROM unnest(p_stream_indexes, p_expected_heads) AS u (stream, head)
                WHERE ids[u.stream] IS NULL AND coalesce(u.head, 0) = 0
                ORDER BY 1
            ) AS m
            WHERE CASE
                WHEN EXISTS (SELECT 1 FROM streamld.stream_identity AS t WHERE t.name = m.name) THEN false
                ELSE pg_try_advisory_xact_lock(1400130628, hashtext(m.name COLLATE "C") & 1023)
            END
            ON CONFLICT (name) DO NOTHING
            RETURNING id
        )
        INSERT INTO streamld.stream_head (stream_id)
        SELECT id
        FROM created;
        EXIT WHEN NOT FOUND;
    END LOOP;

    -- The streams are locked, so later statements see all their idempotency keys, and timestamps are in sequence order.
    now_ms := floor(extract(epoch FROM clock_timestamp()) * 1000);
    old_heads := heads;

    FOR p IN 1..cardinality(p_counts) LOOP
        s := p_stream_indexes[p];
        head := heads[s];
        epoch := epochs[s];
        IF head IS NULL THEN
            status := CASE
                WHEN p_expected_heads[p] > 0
                    AND NOT EXISTS (SELECT 1 FROM streamld.stream_identity AS t WHERE t.name = p_streams[s]) THEN 3
                ELSE 4
            END;
        ELSE
            status := CASE
                WHEN p_expected_heads[p] <> head AND NOT (p_expected_heads[p] = 0 AND unused[s]) THEN 3
                WHEN closed[s] AND p_counts[p] > 0 THEN 6
                WHEN head + p_counts[p] > 9007199254740991 THEN 5
                ELSE 0
            END;
            IF p_tokens[p] IS NOT NULL THEN
                SELECT t.fingerprint, t.first, t.last, t.created_at
                INTO earlier
                FROM streamld.idempotency AS t
                WHERE t.stream_id = ids[s] AND t.token = p_tokens[p];
                IF FOUND THEN
                    status := CASE WHEN earlier.fingerprint = p_fingerprints[p] THEN 1 ELSE 2 END;
                END IF;
            END IF;
        END IF;

        IF status = 0 THEN
            IF ids[s] = ANY (copies) AND (p_counts[p] > 0 OR p_closes[p] AND NOT closed[s]) THEN
                epoch := streamld.promote_copy(ids[s]);
                epochs[s] := epoch;
                copies := array_remove(copies, ids[s]);
            END IF;
            IF p_closes[p] AND NOT closed[s] THEN
                closing := closing || ids[s];
            END IF;
            first := head + 1;
            head := head + p_counts[p];
            last := head;
            created_at_ms := now_ms;
            heads[s] := head;
            firsts[p] := first;
        ELSIF status = 1 THEN
            first := earlier.first;
            last := earlier.last;
            created_at_ms := earlier.created_at * 1000;
        ELSE
            first := NULL;
            last := NULL;
            created_at_ms := NULL;
        END IF;
        RETURN NEXT;
    END LOOP;

    IF heads <> old_heads THEN
        -- The heads come first, because a user's trigger on the events could update them and invalidate head_rows.
        WITH advanced AS (
            UPDATE streamld.stream_head AS h
            SET head = u.head, generation = u.head / 32, last_event_at = now_ms / 1000
            FROM (SELECT unnest(head_rows), unnest(old_heads), unnest(heads)) AS u (head_row, old_head, head)
            WHERE h.ctid = u.head_row AND u.head > u.old_head
            RETURNING h.stream_id, u.old_head, u.head
        )
        INSERT INTO streamld.journal_queue (stream_ids, afters, throughs, kind)
        SELECT array_agg(stream_id), array_agg(old_head), array_agg(head), 0
        FROM advanced;

        -- In FROM, unnest() would copy the payloads to a temporary file.
        INSERT INTO streamld.event (
            stream_id, sequence, created_at, millisecond, is_snapshot, content_type, key, payload, attributes, has_json_wrapper
        )
        SELECT ids[p_stream_indexes[u.publish]], firsts[u.publish] + u.ordinal - 1, now_ms / 1000, now_ms % 1000,
            u.is_snapshot, u.content_type, u.key, u.payload, u.attributes, u.has_json_wrapper
        FROM (
            SELECT unnest(p_publish_indexes), unnest(p_ordinals), unnest(p_snapshots), unnest(p_content_types),
                unnest(p_keys), unnest(p_payloads), unnest(p_attributes), unnest(p_json_wrappers)
        ) AS u (publish, ordinal, is_snapshot, content_type, key, payload, attributes, has_json_wrapper)
        WHERE firsts[u.publish] > 0;
    END IF;

    IF closing IS NOT NULL THEN
        PERFORM streamld.end_stream(p_streams[array_position(ids, u.id)])
        FROM unnest(closing) AS u (id);
    END IF;

    IF cardinality(array_remove(p_tokens, NULL)) > 0 THEN
        INSERT INTO streamld.idempotency (stream_id, token, fingerprint, first, last, created_at)
        SELECT ids[u.stream], u.token, u.fingerprint, u.first, u.first + u.count - 1, now_ms / 1000
        FROM unnest(p_stream_indexes, p_counts, p_tokens, p_fingerprints, firsts)
            AS u (stream, count, token, fingerprint, first)
        WHERE u.first > 0 AND u.token IS NOT NULL AND u.count > 0;
    END IF;
END
$$;
