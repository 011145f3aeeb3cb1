-- Streams that a mirror has copied: see store/copy_marks.hpp.

-- ---------------------------------------------------------------- promotion

-- The first local write promotes a copy. It gets a new epoch, because upstream may have used the next numbers for other
-- events. The caller has locked the stream. Returns the stream's epoch, also if it is not a copy.
CREATE OR REPLACE FUNCTION streamld.promote_copy(p_id bigint)
RETURNS text
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $$
BEGIN
    DELETE FROM streamld.attribute
    WHERE stream_id = p_id AND name = 'streamld.mirrored';
    IF FOUND THEN
        INSERT INTO streamld.attribute (stream_id, name, value)
        SELECT id, 'streamld.previous_epoch', epoch
        FROM streamld.stream_identity
        WHERE id = p_id
        ON CONFLICT (stream_id, name) DO UPDATE
        SET value = excluded.value;

        UPDATE streamld.stream_identity
        SET epoch = '000000' || left(replace(gen_random_uuid()::text, '-', ''), 10)
        WHERE id = p_id;
    END IF;
    RETURN (SELECT epoch FROM streamld.stream_identity WHERE id = p_id);
END
$$;

-- Runs at the commit of a transaction that closed a stream. A mirror of any release closes its copies with
-- streamld.close() too, but it rewrites the attribute in the same transaction.
CREATE OR REPLACE FUNCTION streamld.promote_closed()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $$
BEGIN
    PERFORM streamld.promote_copy(stream_id)
    FROM streamld.attribute
    WHERE stream_id = new.stream_id AND name = 'streamld.mirrored' AND xmin <> pg_current_xact_id()::xid;
    RETURN NULL;
END
$$;

-- The function of 0008, which now promotes a copy and returns its new epoch.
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
    copies boolean[]; -- It was a mirror's copy when it was locked.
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
            array_agg(coalesce(s.epoch, '')), array_agg(s.last_event_at IS NULL), array_agg(s.is_copy),
            bool_and(s.id IS NOT NULL)
        INTO ids, heads, limits, epochs, unused, copies, is_complete
        FROM unnest(p_streams) AS u (name)
        LEFT JOIN LATERAL (
            SELECT i.id, h.head, h.is_closed, h.last_event_at, i.epoch,
                (SELECT true FROM streamld.attribute AS a WHERE a.stream_id = i.id AND a.name = 'streamld.mirrored') AS is_copy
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

        IF verdict = 0 AND copies[place] AND p_counts[publish] > 0 THEN
            epoch := streamld.promote_copy(ids[place]);
            epochs[place] := epoch;
            copies[place] := false;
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

-- The function of 0005, which now promotes a copy.
CREATE OR REPLACE FUNCTION streamld.publish_event(
    p_stream text,
    p_bytes bytea,
    p_text text,
    p_is_json boolean,
    p_key text,
    p_content_type text,
    p_is_snapshot boolean
)
RETURNS bigint
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
AS $$
DECLARE
    now_ms bigint;
    now_seconds bigint;
    id_found bigint;
    head_new bigint;
BEGIN
    PERFORM streamld.check_publish(p_stream, p_bytes, p_text, p_is_json, p_key, p_content_type);

    -- The row stays locked until the transaction ends. The clock is read when the lock was given.
    SELECT l.id, l.head + 1
    INTO id_found, head_new
    FROM streamld.lock_stream(p_stream) AS l;
    IF id_found IS NULL THEN
        PERFORM streamld.make_stream(p_stream);
        SELECT l.id, l.head + 1
        INTO id_found, head_new
        FROM streamld.lock_stream(p_stream) AS l;
    END IF;
    IF head_new > 9007199254740991 THEN
        RAISE EXCEPTION 'streamld: the stream is full'
            USING ERRCODE = 'program_limit_exceeded';
    END IF;
    now_ms := floor(extract(epoch FROM clock_timestamp()) * 1000);
    now_seconds := now_ms / 1000;
    UPDATE streamld.stream_head
    SET head = head_new, last_event_at = now_seconds, changed = pg_current_xact_id()
    WHERE stream_id = id_found AND head = head_new - 1 AND is_closed IS NOT TRUE;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'streamld: the stream is closed'
            USING ERRCODE = 'object_not_in_prerequisite_state';
    END IF;
    IF EXISTS (SELECT 1 FROM streamld.attribute WHERE stream_id = id_found AND name = 'streamld.mirrored') THEN
        PERFORM streamld.promote_copy(id_found);
    END IF;

    INSERT INTO streamld.event (
        stream_id, sequence, created_at, millisecond, is_snapshot, is_checked, content_type, key, payload
    )
    VALUES (
        id_found, head_new, now_seconds, now_ms % 1000, coalesce(p_is_snapshot, false), false,
        nullif(p_content_type, 'application/json'), p_key, p_bytes
    );
    PERFORM streamld.notify_gateways(p_stream, head_new);
    RETURN head_new;
END
$$;

-- The function of 0009. A promotion or an adoption changes no event, so positions in the journal stay valid.
CREATE OR REPLACE FUNCTION streamld.renew_journal()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    UPDATE streamld.meta
    SET value = left(replace(gen_random_uuid()::text, '-', ''), 16)
    WHERE key = 'journal_epoch' AND xmin <> pg_current_xact_id()::xid
        AND (SELECT s.last_event_at FROM streamld.stream AS s WHERE s.id = new.id) IS NOT NULL
        AND NOT EXISTS (
            SELECT 1
            FROM streamld.attribute AS a
            WHERE a.stream_id = new.id AND a.name = 'streamld.previous_epoch' AND left(a.value, 16) = old.epoch);
    RETURN NULL;
END
$$;

-- ---------------------------------------------------------------- following a restored upstream

-- Deletes the stream as if its head had been p_new_head. Its rule stays. p_epoch is empty for a stream that is deleted
-- already; gateways then learn of the lower head from a second deletion. Returns false if the epoch or the head is not
-- the expected one, and the caller must then roll back.
CREATE OR REPLACE FUNCTION streamld.gateway_rewind(p_stream text, p_epoch text, p_head bigint, p_new_head bigint)
RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $$
DECLARE
    kept streamld.retention_rule[] :=
        ARRAY(SELECT r FROM streamld.retention_rule AS r WHERE NOT r.is_prefix AND r.name = p_stream);
    was_deleted boolean := streamld.make_stream(p_stream);
    deleted record;
BEGIN
    SELECT d.verdict, d.id
    INTO deleted
    FROM streamld.gateway_delete(p_stream, p_head, CASE WHEN NOT was_deleted THEN p_epoch END, false) AS d;
    IF deleted.verdict <> 0 THEN
        RETURN false;
    END IF;

    UPDATE streamld.deleted_stream
    SET head = p_new_head
    WHERE name = p_stream;
    UPDATE streamld.journal_queue
    SET after = p_new_head, through = p_new_head
    WHERE written = pg_current_xact_id() AND stream_id = deleted.id AND kind = 2;
    INSERT INTO streamld.retention_rule
    SELECT * FROM unnest(kept);
    RETURN true;
END
$$;

-- A mirror needs the epoch of a deleted copy to tell whether upstream still has the same stream or has been restored.
CREATE OR REPLACE FUNCTION streamld.note_deleted_copy()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $$
BEGIN
    INSERT INTO streamld.meta (key, value)
    SELECT 'deleted_copy:' || old.name, old.epoch
    FROM streamld.attribute
    WHERE stream_id = old.id AND name = 'streamld.mirrored'
    ON CONFLICT (key) DO UPDATE
    SET value = excluded.value;
    RETURN NULL;
END
$$;

-- Owner and rights as in 0012. The triggers come last, because they block publishers until the commit.
DO $$
DECLARE
    keeper regrole := (SELECT relowner FROM pg_class WHERE oid = 'streamld.stream_head'::regclass);
    part text;
    gateway text;
BEGIN
    FOREACH part IN ARRAY ARRAY['promote_copy', 'promote_closed', 'gateway_rewind', 'note_deleted_copy'] LOOP
        EXECUTE format('ALTER FUNCTION streamld.%I OWNER TO %s', part, keeper);
        EXECUTE format('REVOKE ALL ON FUNCTION streamld.%I FROM PUBLIC', part);
    END LOOP;

    FOR gateway IN
        SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE c.oid = 'streamld.stream_head'::regclass AND a.privilege_type = 'UPDATE' AND a.grantee <> keeper
    LOOP
        EXECUTE format('GRANT EXECUTE ON FUNCTION streamld.promote_copy, streamld.gateway_rewind TO %s', gateway);
    END LOOP;

    IF NOT EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = 'promote_closed') THEN
        CREATE CONSTRAINT TRIGGER promote_closed AFTER UPDATE OF is_closed ON streamld.stream_head
        INITIALLY DEFERRED
        FOR EACH ROW WHEN (new.is_closed AND old.is_closed IS NOT TRUE) EXECUTE FUNCTION streamld.promote_closed();
    END IF;
    IF NOT EXISTS (
        SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.stream_identity'::regclass AND tgname = 'note_deleted_copy'
    ) THEN
        CREATE TRIGGER note_deleted_copy AFTER DELETE ON streamld.stream_identity
        FOR EACH ROW EXECUTE FUNCTION streamld.note_deleted_copy();
    END IF;
END
$$;
