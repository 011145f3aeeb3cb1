-- Moving changes from the queue to their streams.

-- Admits one transaction at a time to a capture's part of the queue. Take it before the locks of its streams.
CREATE OR REPLACE FUNCTION streamld.capture_lock(p_capture text, p_wait boolean DEFAULT true)
RETURNS boolean
LANGUAGE plpgsql
AS $$
DECLARE
    -- The keys of schema.sql are all higher.
    lock_key constant int := -1024 - (hashtext(p_capture COLLATE "C") & 1073741823);
BEGIN
    PERFORM pg_advisory_xact_lock(1400130628, lock_key) WHERE p_wait;
    RETURN pg_try_advisory_xact_lock(1400130628, lock_key);
END
$$;

-- Returns the captures for which capture_relay() may have work. Gateways poll it. They take a version that does not
-- mention capture_queued for that of an earlier script.
CREATE OR REPLACE FUNCTION streamld.capture_backlog()
RETURNS SETOF text
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
DECLARE
    queued record := streamld.capture_queued();
BEGIN
    IF queued.firsts IS NULL THEN
        RETURN QUERY
        SELECT capture
        FROM streamld.capture_scope
        WHERE queued.is_unsaved
            OR (SELECT true FROM streamld.capture_queue WHERE stream >= low AND stream < high ORDER BY stream DESC, serial DESC LIMIT 1);
    ELSIF queued.firsts <> '{}' THEN
        RETURN QUERY
        SELECT capture
        FROM streamld.capture_scope
        WHERE EXISTS (SELECT 1 FROM jsonb_object_keys(queued.firsts) AS name WHERE name >= low AND name < high);
    END IF;
END
$$;

-- Returns the serial of a stream's newest queued change up to p_through, or NULL. NaN is greater than all numbers.
CREATE OR REPLACE FUNCTION streamld.capture_newest_queued(p_stream text, p_through numeric)
RETURNS numeric
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
DECLARE
    firsts constant jsonb := (streamld.capture_queued()).firsts;
BEGIN
    RETURN (
        SELECT max((
            SELECT max(serial)
            FROM streamld.capture_queue
            WHERE stream = name COLLATE "C" AND serial BETWEEN streamld.capture_first_serial(firsts, name) AND p_through))
        FROM unnest(p_stream || ARRAY(SELECT prefix FROM streamld.capture_scope WHERE starts_with(p_stream, prefix))) AS name);
END
$$;

-- Returns the stream with the oldest of a capture's queued changes, or NULL. It examines only a sample of a long queue.
CREATE OR REPLACE FUNCTION streamld.capture_oldest_stream(p_capture text)
RETURNS text
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
BEGIN
    RETURN (
        SELECT stream
        FROM (SELECT e.* FROM streamld.capture_scope, streamld.capture_entries(low, high) AS e WHERE capture = p_capture LIMIT 10000) AS sample
        ORDER BY serial
        LIMIT 1);
END
$$;

CREATE OR REPLACE FUNCTION streamld.capture_count_failures(p_capture text, p_problem text, p_changes bigint, p_key text)
RETURNS void
LANGUAGE plpgsql
AS $$
BEGIN
    INSERT INTO streamld.capture_failure AS f (stream, problem, changes, last_key)
    SELECT p_capture, p_problem, p_changes, left(p_key, 512) WHERE p_changes > 0
    ON CONFLICT (stream, problem) DO UPDATE
    SET changes = f.changes + excluded.changes, last_key = excluded.last_key;
END
$$;

-- Removes the entries under a template's bare prefix. Each TRUNCATE is copied to every stream that may have rows.
CREATE OR REPLACE FUNCTION streamld.capture_distribute(p_capture text, p_first numeric)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    scope streamld.capture_scope;
    removed record;
BEGIN
    SELECT * INTO scope FROM streamld.capture_scope WHERE capture = p_capture;
    WITH entry AS (DELETE FROM streamld.capture_queue WHERE stream = scope.prefix AND serial >= p_first RETURNING *)
    SELECT array_agg(serial) FILTER (WHERE is_truncate) AS truncates, count(payload) AS invalid_rows,
        max(key) FILTER (WHERE payload IS NOT NULL) AS invalid_key
    INTO removed
    FROM entry;
    PERFORM streamld.capture_count_failures(p_capture, 'invalid-stream', removed.invalid_rows, removed.invalid_key);

    INSERT INTO streamld.capture_queue (serial, stream, key, is_truncate)
    SELECT unnest(removed.truncates), name, '', true
    FROM (
        SELECT name FROM streamld.stream_identity WHERE name > scope.low AND name < scope.high
        UNION
        SELECT stream FROM streamld.capture_entries(scope.low, scope.high) WHERE stream <> scope.prefix
    ) AS tenant
    WHERE removed.truncates IS NOT NULL;
END
$$;

-- Locks a stream, and creates it if necessary. Unless p_wait is set, it returns NULLs instead of waiting. Tombstones
-- alone do not bring back a deleted stream, so it discards them and returns NULLs too.
CREATE OR REPLACE FUNCTION streamld.capture_lock_stream(p_stream text, p_wait boolean, OUT locked streamld.stream_head)
LANGUAGE plpgsql
AS $$
DECLARE
    locked_id bigint := (SELECT id FROM streamld.stream_identity WHERE name = p_stream);
BEGIN
    IF locked_id IS NULL THEN
        DELETE FROM streamld.capture_queue
        WHERE stream = p_stream AND NOT EXISTS (SELECT 1 FROM streamld.capture_queue WHERE stream = p_stream AND num_nonnulls(payload, problem) > 0);
        IF FOUND THEN
            RETURN;
        END IF;
    END IF;
    IF p_wait OR locked_id IS NULL AND pg_try_advisory_xact_lock(1400130628, hashtext(p_stream COLLATE "C") & 1023) THEN
        locked_id := (streamld.lock_or_create(p_stream)).id;
    END IF;
    SELECT *
    INTO locked
    FROM streamld.stream_head
    WHERE stream_id = locked_id
    ORDER BY generation DESC
    LIMIT 1
    FOR NO KEY UPDATE SKIP LOCKED;
END
$$;

-- Appends changes to open streams that the caller has locked. A NULL payload is a tombstone. A change is omitted if it
-- equals the previous event of its key.
CREATE OR REPLACE FUNCTION streamld.capture_append_changes(
    p_streams text[], p_ids bigint[], p_floors bigint[],     -- One element per stream.
    p_stream_indexes int[], p_keys text[], p_payloads text[] -- One element per change.
)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    skipped text[];
BEGIN
    SELECT streamld.capture_try_append(array_agg(p_streams[stream]), array_agg(key), array_agg(payload))
    INTO skipped
    FROM (
        SELECT stream, key, payload
        FROM (
            SELECT u.*, lag(coalesce(payload, '')) OVER (PARTITION BY stream, key COLLATE "C" ORDER BY place) AS previous
            FROM unnest(p_stream_indexes, p_keys, p_payloads) WITH ORDINALITY AS u (stream, key, payload, place)
        ) AS c
        WHERE convert_to(coalesce(payload, ''), 'UTF8') IS DISTINCT FROM coalesce(convert_to(previous, 'UTF8'), (
            -- The range and the order make the planner use event_key, whatever the statistics say.
            SELECT CASE
                WHEN e.sequence <= p_floors[c.stream] THEN NULL
                WHEN e.content_type = 'application/vnd.streamld.tombstone+json' THEN ''
                WHEN e.content_type IS NULL THEN e.payload
            END
            FROM streamld.event AS e
            WHERE e.stream_id = p_ids[c.stream] AND e.key >= c.key AND e.key <= c.key
            ORDER BY e.key DESC, e.sequence DESC
            LIMIT 1))
        ORDER BY place
    ) AS changed;
    IF skipped IS NOT NULL THEN
        RAISE EXCEPTION 'streamld: the stream "%" rejected the captured changes', skipped[1];
    END IF;
END
$$;

-- Moves up to 1,000 changes of a capture, or about 4 MiB, from the queue to its streams. The move is atomic, so each
-- change is published exactly once. Unless p_wait is set, the function skips whatever another transaction has locked.
--
-- It visits the streams after p_after in the order of their names, so that a busy tenant cannot starve the others. It
-- returns p_after for the next call, or NULL if it has nothing more to do now.
CREATE OR REPLACE FUNCTION streamld.capture_relay(p_capture text, p_after text, p_wait boolean)
RETURNS text
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off
AS $$
DECLARE
    scope streamld.capture_scope;
    queued record;
    listed text[];
    visited int := 0;
    name text COLLATE "C";
    locked streamld.stream_head;
    entry record;
    budget int := 1000;
    is_finished boolean := p_after = '';
    taken tid[] := '{}';
    streams text[] := '{}';
    ids bigint[] := '{}';
    floors bigint[] := '{}';
    stream_indexes int[] := '{}';
    keys text[] := '{}';
    payloads text[] := '{}';
    problems text[];
    problem_keys text[];
BEGIN
    IF NOT streamld.capture_lock(p_capture, p_wait) THEN
        RETURN NULL;
    END IF;
    SELECT * INTO scope FROM streamld.capture_scope WHERE capture = p_capture;
    -- A caller that waits takes many steps in one transaction, and would search all of its own entries at each step.
    SELECT * INTO queued FROM streamld.capture_queued() WHERE NOT p_wait;
    IF scope.prefix IS NOT NULL AND streamld.capture_first_serial(queued.firsts, scope.prefix) IS NOT NULL THEN
        PERFORM streamld.capture_distribute(p_capture, streamld.capture_first_serial(queued.firsts, scope.prefix));
        SELECT * INTO queued FROM streamld.capture_queued() WHERE NOT p_wait;
    END IF;

    name := greatest(p_after, scope.prefix);
    listed := ARRAY(
        SELECT stream
        FROM jsonb_object_keys(queued.firsts) AS stream
        WHERE stream > name AND stream >= scope.low AND stream < scope.high
        ORDER BY stream COLLATE "C");
    WHILE budget > 0 LOOP
        IF queued.firsts IS NULL THEN
            name := (SELECT stream FROM streamld.capture_queue WHERE stream > name AND stream >= scope.low AND stream < scope.high ORDER BY stream LIMIT 1);
        ELSE
            visited := visited + 1;
            name := listed[visited];
            -- An outdated list must not bring back a deleted stream.
            IF name IS NOT NULL THEN
                PERFORM FROM streamld.capture_queue WHERE stream = name AND serial >= (queued.firsts -> name)::numeric LIMIT 1;
                CONTINUE WHEN NOT FOUND;
            END IF;
        END IF;
        EXIT WHEN name IS NULL;
        locked := streamld.capture_lock_stream(name, p_wait);
        CONTINUE WHEN locked.stream_id IS NULL;
        IF locked.head <> coalesce((SELECT head FROM streamld.capture_saved_head(locked.stream_id)), 0) THEN
            PERFORM streamld.capture_check_heads(ARRAY[name]);
            PERFORM streamld.capture_save_heads(ARRAY[locked.stream_id]);
        END IF;
        streams := array_append(streams, name);
        ids := array_append(ids, locked.stream_id);
        floors := array_append(floors, locked.floor);

        -- A change must not overtake a TRUNCATE that has committed since capture_distribute().
        FOR entry IN
            SELECT ctid, *, (SELECT pg_current_snapshot()) AS snapshot
            FROM streamld.capture_queue
            WHERE stream = name AND serial >= streamld.capture_first_serial(queued.firsts, name)
                AND serial < coalesce((
                    SELECT min(serial)
                    FROM streamld.capture_queue
                    WHERE stream = scope.prefix AND serial >= streamld.capture_first_serial(queued.firsts, scope.prefix) AND is_truncate), 'NaN')
            ORDER BY serial
        LOOP
            -- A change that has committed since capture_queued() can follow one that the list does not cover.
            IF queued.firsts IS NOT NULL THEN
                EXIT WHEN NOT pg_visible_in_snapshot(entry.written, queued.snapshot)
                    AND pg_visible_in_snapshot(entry.written, entry.snapshot)
                    AND entry.written IS DISTINCT FROM pg_current_xact_id_if_assigned();
            END IF;
            IF locked.is_closed THEN
                entry.problem := 'stream-closed';
            ELSIF entry.is_truncate THEN
                -- The keys come from the stream, so its earlier changes must be appended first.
                IF stream_indexes[cardinality(keys)] = cardinality(streams) THEN
                    is_finished := false;
                    EXIT;
                END IF;
                WHILE budget > 0 LOOP
                    entry.key := (SELECT key FROM streamld.event WHERE stream_id = locked.stream_id AND key > entry.key ORDER BY key LIMIT 1);
                    EXIT WHEN entry.key IS NULL;
                    stream_indexes := array_append(stream_indexes, cardinality(streams));
                    keys := array_append(keys, entry.key);
                    payloads := array_append(payloads, NULL);
                    budget := budget - 1;
                END LOOP;
                UPDATE streamld.capture_queue SET key = entry.key WHERE ctid = entry.ctid AND entry.key IS NOT NULL;
                EXIT WHEN FOUND;
            ELSIF streamld.capture_is_valid_key(entry.key) THEN
                stream_indexes := array_append(stream_indexes, cardinality(streams));
                keys := array_append(keys, entry.key);
                payloads := array_append(payloads, entry.payload::text);
                budget := budget - coalesce(octet_length(payloads[cardinality(keys)]), 0) / 4096;
            ELSE
                entry.problem := 'invalid-key';
            END IF;
            IF entry.problem IS NOT NULL THEN
                problems := array_append(problems, entry.problem);
                problem_keys := array_append(problem_keys, entry.key);
            END IF;
            taken := array_append(taken, entry.ctid);
            budget := budget - 1;
            EXIT WHEN budget <= 0;
        END LOOP;
    END LOOP;

    PERFORM streamld.capture_append_changes(streams, ids, floors, stream_indexes, keys, payloads);
    DELETE FROM streamld.capture_queue WHERE ctid = ANY (taken);
    IF problems IS NOT NULL THEN
        PERFORM streamld.capture_count_failures(p_capture, problem, count(*), problem_keys[max(place)])
        FROM unnest(problems) WITH ORDINALITY AS u (problem, place)
        GROUP BY problem;
    END IF;
    PERFORM streamld.capture_save_progress(queued.firsts, queued.snapshot, queued.is_unsaved);
    RETURN CASE WHEN name IS NULL AND is_finished THEN NULL ELSE coalesce(name, '') END;
END
$$;

-- Publishes all queued changes of a capture whose table the caller has locked.
CREATE OR REPLACE FUNCTION streamld.capture_relay_all(p_capture text)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    resume text := '';
BEGIN
    WHILE resume IS NOT NULL LOOP
        resume := streamld.capture_relay(p_capture, resume, true);
    END LOOP;
END
$$;
