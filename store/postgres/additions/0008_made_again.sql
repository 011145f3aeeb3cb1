-- A group of publishes, as 0005 describes it, where streams can be deleted. The expected head 0 also fits a stream that
-- was made again and has had no event since. Who waits gets each stream that it may create, whatever others delete.
CREATE OR REPLACE FUNCTION streamld.gateway_append(
    p_streams text[],
    p_places int[],
    p_counts int[],
    p_expected bigint[],
    p_tokens text[],
    p_fingerprints bytea[],
    p_event_publish int[],
    p_event_nr int[],
    p_keys text[],
    p_snapshots boolean[],
    p_content_types text[],
    p_payloads bytea[],
    p_wait_ms int
)
RETURNS TABLE (verdict int, first bigint, last bigint, created_at bigint, head bigint, epoch text)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
AS $$
#variable_conflict use_column
DECLARE
    now_ms bigint;
    now_seconds bigint;
    now_millisecond smallint;
    -- One element for each stream.
    ids bigint[];
    heads bigint[];
    heads_before bigint[];
    limits bigint[]; -- The last number that it may give.
    epochs text[];
    unused boolean[]; -- It has had no event since it was made.
    is_complete boolean;
    -- One element for each publish: 0 where it is not stored.
    firsts bigint[] := array_fill(0::bigint, ARRAY[cardinality(p_places)]);
    is_closing boolean := coalesce(0 > ANY (p_expected), false);
    closing boolean[];
    place int;
    known record;
BEGIN
    PERFORM streamld.require_triggers();
    IF is_closing THEN
        closing := ARRAY(SELECT coalesce(e.head < 0, false) FROM unnest(p_expected) AS e (head));
        p_expected := ARRAY(
            SELECT CASE WHEN e.head < 0 THEN nullif(-2 - e.head, -1) ELSE e.head END
            FROM unnest(p_expected) AS e (head));
    END IF;

    -- Lock what exists; where something is missing, create what may be created, and lock again.
    FOR pass IN 1..2 LOOP
        IF p_wait_ms > 0 THEN
            PERFORM set_config('lock_timeout', p_wait_ms::text, true);
            FOR wanted IN 1..cardinality(p_streams) LOOP
                IF (SELECT l.id FROM streamld.lock_stream(p_streams[wanted]) AS l) IS NULL THEN
                    PERFORM streamld.make_stream(p_streams[wanted])
                    FROM unnest(p_places, p_expected) AS u (place, expected)
                    WHERE u.place = wanted AND coalesce(u.expected, 0) = 0
                    LIMIT 1;
                END IF;
            END LOOP;
        END IF;
        SELECT array_agg(coalesce(s.id, 0)), array_agg(coalesce(s.head, 0)),
            array_agg(CASE WHEN s.is_closed THEN s.head ELSE 9007199254740991 END),
            array_agg(coalesce(s.epoch, '')), array_agg(s.last_event_at IS NULL), bool_and(s.id IS NOT NULL)
        INTO ids, heads, limits, epochs, unused, is_complete
        FROM unnest(p_streams) AS u (name)
        LEFT JOIN LATERAL (
            SELECT i.id, h.head, h.is_closed, h.last_event_at, i.epoch
            FROM streamld.stream_identity AS i
            CROSS JOIN LATERAL (
                SELECT t.head, t.is_closed, t.last_event_at
                FROM streamld.stream_head AS t
                WHERE t.stream_id = i.id
                ORDER BY t.head DESC
                LIMIT 1
                FOR NO KEY UPDATE SKIP LOCKED
            ) AS h
            WHERE i.name = u.name
        ) AS s ON true;
        EXIT WHEN is_complete OR pass = 2 OR p_wait_ms > 0;

        -- A publish that expects another head than 0 does not create its stream.
        WITH made AS (
            INSERT INTO streamld.stream_identity (name)
            SELECT m.name
            FROM (
                SELECT DISTINCT p_streams[u.place] AS name
                FROM unnest(p_places, p_expected) AS u (place, expected)
                WHERE ids[u.place] = 0 AND coalesce(u.expected, 0) = 0
                ORDER BY 1
            ) AS m
            WHERE CASE
                WHEN EXISTS (SELECT 1 FROM streamld.stream_identity AS t WHERE t.name = m.name)
                    THEN false
                ELSE pg_try_advisory_xact_lock(1400130628, hashtext(m.name COLLATE "C") & 1023)
            END
            ON CONFLICT (name) DO NOTHING
            RETURNING id
        )
        INSERT INTO streamld.stream_head (stream_id)
        SELECT id
        FROM made;
        EXIT WHEN NOT FOUND;
    END LOOP;

    -- The streams are ours from here on. A new statement sees every token that was committed before that, and the
    -- clock is not behind that of the events before.
    now_ms := floor(extract(epoch FROM clock_timestamp()) * 1000);
    now_seconds := now_ms / 1000;
    now_millisecond := now_ms % 1000;
    heads_before := heads;
    FOR publish IN 1..cardinality(p_places) LOOP
        place := p_places[publish];
        head := heads[place];
        epoch := epochs[place];
        verdict := 0;
        IF ids[place] = 0 THEN
            verdict := CASE
                WHEN p_expected[publish] > 0
                    AND NOT EXISTS (SELECT 1 FROM streamld.stream_identity AS t WHERE t.name = p_streams[place])
                    THEN 3
                ELSE 4
            END;
        ELSIF p_tokens[publish] IS NOT NULL THEN
            SELECT t.fingerprint, t.first, t.last, t.created_at
            INTO known
            FROM streamld.idempotency AS t
            WHERE t.stream_id = ids[place] AND t.token = p_tokens[publish];
            IF FOUND THEN
                verdict := CASE WHEN known.fingerprint = p_fingerprints[publish] THEN 1 ELSE 2 END;
            END IF;
        END IF;
        IF verdict = 0 AND p_expected[publish] <> head AND NOT (p_expected[publish] = 0 AND unused[place]) THEN
            verdict := 3;
        ELSIF verdict = 0 AND head + p_counts[publish] > limits[place] THEN
            verdict := CASE WHEN limits[place] < 9007199254740991 THEN 6 ELSE 5 END;
        END IF;

        IF verdict = 0 THEN
            first := head + 1;
            last := head + p_counts[publish];
            created_at := now_seconds;
            head := -1 - now_millisecond;
            heads[place] := last;
            firsts[publish] := first;
        ELSIF verdict = 1 THEN
            first := known.first;
            last := known.last;
            created_at := known.created_at;
        ELSE
            first := CASE verdict WHEN 6 THEN -1 ELSE 0 END;
            verdict := CASE verdict WHEN 6 THEN 3 ELSE verdict END;
            last := 0;
            created_at := 0;
        END IF;
        RETURN NEXT;
    END LOOP;

    IF heads = heads_before AND NOT is_closing THEN
        RETURN;
    END IF;

    -- Unnested in the list of columns: in FROM, the payloads would be copied to a file first.
    INSERT INTO streamld.event (stream_id, sequence, created_at, millisecond, is_snapshot, content_type, key, payload)
    SELECT
        ids[p_places[u.publish]],
        firsts[u.publish] + u.nr - 1,
        now_seconds,
        now_millisecond,
        u.is_snapshot,
        nullif(u.content_type, 'application/json'),
        u.key,
        u.payload
    FROM (
        SELECT
            unnest(p_event_publish) AS publish,
            unnest(p_event_nr) AS nr,
            unnest(p_snapshots) AS is_snapshot,
            unnest(p_content_types) AS content_type,
            unnest(p_keys) AS key,
            unnest(p_payloads) AS payload
    ) AS u
    WHERE firsts[u.publish] > 0;

    UPDATE streamld.stream_head AS s
    SET head = u.head, last_event_at = now_seconds, changed = pg_current_xact_id()
    FROM unnest(ids, heads_before, heads) AS u (id, head_before, head)
    WHERE s.stream_id = u.id AND s.head = u.head_before AND u.head > u.head_before;

    IF is_closing THEN
        UPDATE streamld.stream_head AS s
        SET is_closed = true, changed = pg_current_xact_id()
        FROM unnest(p_places, firsts, closing) AS u (place, first, closes)
        WHERE u.closes AND u.first > 0
            AND s.stream_id = ids[u.place] AND s.head = heads[u.place] AND s.is_closed IS NOT TRUE;
    END IF;

    IF cardinality(array_remove(p_tokens, NULL)) > 0 THEN
        INSERT INTO streamld.idempotency (stream_id, token, fingerprint, first, last, created_at)
        SELECT ids[u.place], u.token, u.fingerprint, u.first, u.first + u.count - 1, now_seconds
        FROM unnest(p_places, p_counts, p_tokens, p_fingerprints, firsts) AS u (place, count, token, fingerprint, first)
        WHERE u.first > 0 AND u.token IS NOT NULL AND u.count > 0;
    END IF;
END
$$;
