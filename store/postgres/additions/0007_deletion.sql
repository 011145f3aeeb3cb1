-- A stream is deleted with all that belongs to it. Made again, it has a new epoch and goes on behind its old head.
--   SELECT streamld.delete_stream('job-7');

-- The newest deletion of each name. The row stays when the stream is made again, for those who have yet to hear of it.
-- stream_id: the one that it had, which is never given again. changed: the transaction that deleted it.
CREATE TABLE IF NOT EXISTS streamld.deleted_stream (
    name text COLLATE "C" PRIMARY KEY,
    head bigint NOT NULL,
    stream_id bigint NOT NULL,
    changed xid8 NOT NULL DEFAULT pg_current_xact_id()
);

-- Serves the watcher, as stream_head_changed does.
CREATE INDEX IF NOT EXISTS deleted_stream_changed ON streamld.deleted_stream (changed);

-- Serves the journal, which knows streams by their ids.
CREATE INDEX IF NOT EXISTS deleted_stream_id ON streamld.deleted_stream (stream_id);

-- What programs note about a stream. Written only by whoever holds the stream.
CREATE TABLE IF NOT EXISTS streamld.attribute (
    stream_id bigint NOT NULL,
    name text COLLATE "C" NOT NULL,
    value text NOT NULL,
    PRIMARY KEY (stream_id, name)
);

-- ---------------------------------------------------------------- holding and making, beside deletions

-- A dump that is being loaded brings the triggers last, and what was published before would be missing in the journal. An
-- older snapshot cannot tell, since it may be from before the triggers.
CREATE OR REPLACE FUNCTION streamld.require_triggers()
RETURNS void
LANGUAGE plpgsql
AS $$
BEGIN
    PERFORM 1
    FROM pg_trigger
    WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = 'queue_entries';
    IF NOT FOUND AND current_setting('transaction_isolation') = 'read committed' THEN
        RAISE EXCEPTION 'streamld: the schema lacks its triggers; a dump may still be loading'
            USING ERRCODE = 'undefined_object';
    END IF;
END
$$;

-- Holds a stream to the end of the transaction; its id and head, or NULLs where there is none. The one that was waited
-- for may be deleted by then, and another have its name. Tries are counted, since a damaged stream has no head to find.
CREATE OR REPLACE FUNCTION streamld.lock_stream(p_stream text, OUT id bigint, OUT head bigint)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
AS $$
#variable_conflict use_column
BEGIN
    PERFORM streamld.require_triggers();
    FOR try IN 1..1000 LOOP
        SELECT i.id, h.head
        INTO lock_stream.id, lock_stream.head
        FROM streamld.stream_identity AS i
        LEFT JOIN LATERAL (
            SELECT t.head
            FROM streamld.stream_head AS t
            WHERE t.stream_id = i.id
            ORDER BY t.head DESC
            LIMIT 1
            FOR NO KEY UPDATE
        ) AS h ON true
        WHERE i.name = p_stream;
        IF NOT FOUND OR lock_stream.head IS NOT NULL THEN
            RETURN;
        END IF;
    END LOOP;
    RAISE EXCEPTION 'streamld: the stream has no head'
        USING ERRCODE = 'object_not_in_prerequisite_state';
END
$$;

-- Creates the stream, unless somebody has; true if it is new. Either way it is held afterwards, so that nobody deletes it
-- before the caller's next statement.
CREATE OR REPLACE FUNCTION streamld.make_stream(p_stream text)
RETURNS boolean
LANGUAGE plpgsql
AS $$
DECLARE
    id_made bigint;
BEGIN
    PERFORM streamld.require_triggers();
    PERFORM pg_advisory_xact_lock_shared(1400130628, hashtext(p_stream COLLATE "C") & 1023);
    FOR try IN 1..1000 LOOP
        INSERT INTO streamld.stream_identity (name)
        VALUES (p_stream)
        ON CONFLICT (name) DO NOTHING
        RETURNING id INTO id_made;
        IF FOUND THEN
            INSERT INTO streamld.stream_head (stream_id)
            VALUES (id_made);
            RETURN true;
        ELSIF (SELECT l.id FROM streamld.lock_stream(p_stream) AS l) IS NOT NULL THEN
            RETURN false;
        END IF;
    END LOOP;
    RAISE EXCEPTION 'streamld: others make and delete the stream again and again'
        USING ERRCODE = 'serialization_failure';
END
$$;

CREATE OR REPLACE FUNCTION streamld.gateway_create(p_stream text)
RETURNS TABLE (
    is_new boolean, epoch text, head bigint, horizon bigint, created_at bigint, last_event_at bigint
)
LANGUAGE plpgsql
AS $$
#variable_conflict use_column
BEGIN
    is_new := false;
    FOR pass IN 1..2 LOOP
        RETURN QUERY
        SELECT gateway_create.is_new, s.epoch, s.head, s.horizon, s.created_at, s.last_event_at
        FROM streamld.stream AS s
        WHERE s.name = p_stream;
        EXIT WHEN FOUND;
        is_new := streamld.make_stream(p_stream);
    END LOOP;
END
$$;

-- Whoever makes a stream has inserted its name, and so has waited for every deletion of that name.
CREATE OR REPLACE FUNCTION streamld.continue_numbers()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $$
DECLARE
    name_made text := (SELECT name FROM streamld.stream_identity WHERE id = new.stream_id);
BEGIN
    -- An older snapshot does not show the newest deletion. This fails then, as any write does that comes too late.
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        INSERT INTO streamld.deleted_stream (name, head, stream_id)
        VALUES (name_made, 0, new.stream_id)
        ON CONFLICT (name) DO NOTHING;
        IF FOUND THEN
            DELETE FROM streamld.deleted_stream
            WHERE name = name_made;
        END IF;
    END IF;
    -- Its id was drawn before that wait, in which a whole life of the name may have passed. Gateways tell the lives of a
    -- name apart by their rising ids.
    WHILE new.stream_id <= (SELECT stream_id FROM streamld.deleted_stream WHERE name = name_made) LOOP
        UPDATE streamld.stream_identity
        SET id = DEFAULT
        WHERE name = name_made
        RETURNING id INTO new.stream_id;
    END LOOP;
    new.head := coalesce((SELECT head FROM streamld.deleted_stream WHERE name = name_made), 0);
    new.horizon := new.head;
    RETURN new;
END
$$;

-- ---------------------------------------------------------------- deleting

-- verdict: 0 deleted, 1 there is no such stream, 2 a saved offset is below the head (guard), 3 the head or the epoch is
-- not the expected one. The rest is the stream as it was.
CREATE OR REPLACE FUNCTION streamld.gateway_delete(
    p_stream text,
    p_head bigint,
    p_epoch text,
    p_guard boolean,
    OUT verdict int,
    OUT id bigint,
    OUT epoch text,
    OUT head bigint,
    OUT horizon bigint,
    OUT is_closed boolean,
    OUT created_at bigint,
    OUT last_event_at bigint
)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
AS $$
#variable_conflict use_variable
BEGIN
    SELECT l.id, l.head
    INTO id, head
    FROM streamld.lock_stream(p_stream) AS l;
    SELECT i.epoch, h.horizon, h.is_closed, i.created_at, h.last_event_at
    INTO epoch, horizon, is_closed, created_at, last_event_at
    FROM streamld.stream_identity AS i
    JOIN streamld.stream_head AS h ON h.stream_id = i.id AND h.head = head
    WHERE i.id = id;
    verdict := CASE
        WHEN id IS NULL THEN 1
        WHEN head <> p_head OR epoch <> p_epoch THEN 3
        WHEN p_guard AND EXISTS (SELECT 1 FROM streamld.consumer AS c WHERE c.stream_id = id AND c.saved < head) THEN 2
        ELSE 0
    END;
    IF verdict <> 0 THEN
        RETURN;
    END IF;

    -- As a creator does: a gateway that must not wait leaves the name alone meanwhile.
    PERFORM pg_advisory_xact_lock_shared(1400130628, hashtext(p_stream COLLATE "C") & 1023);
    DELETE FROM streamld.stream_head AS h WHERE h.stream_id = id AND h.head = head;
    DELETE FROM streamld.stream_identity AS i WHERE i.id = id;
    DELETE FROM streamld.attribute AS a WHERE a.stream_id = id;
    DELETE FROM streamld.retention_rule AS r WHERE NOT r.is_prefix AND r.name = p_stream;
    -- Who is saving an offset may publish next, and then each of us would wait for the other.
    DELETE FROM streamld.consumer AS c
    WHERE c.stream_id = id
        AND c.name = ANY (ARRAY(SELECT t.name FROM streamld.consumer AS t WHERE t.stream_id = id FOR UPDATE SKIP LOCKED));

    INSERT INTO streamld.journal_queue (stream_id, after, through, kind)
    VALUES (id, head, head, 2);
    INSERT INTO streamld.leftover (stream_id, first, last, part)
    SELECT id, 0, head, unnest(ARRAY['event', 'idempotency', 'journal', 'consumer'])
    UNION ALL
    SELECT d.stream_id, d.head, d.head, 'journal'
    FROM streamld.deleted_stream AS d
    WHERE d.name = p_stream;
    INSERT INTO streamld.deleted_stream (name, head, stream_id)
    VALUES (p_stream, head, id)
    ON CONFLICT (name) DO UPDATE
    SET head = excluded.head, stream_id = excluded.stream_id, changed = excluded.changed;
END
$$;

-- Returns the head that the stream had; NULL where there was no such stream.
CREATE OR REPLACE FUNCTION streamld.delete_stream(stream text)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
    head_found bigint;
BEGIN
    PERFORM streamld.check_name('stream name', stream);
    SELECT d.head
    INTO head_found
    FROM streamld.gateway_delete(stream COLLATE "C", NULL, NULL, false) AS d;
    IF head_found IS NOT NULL AND current_setting('streamld.notify', true) IS DISTINCT FROM 'off' THEN
        PERFORM pg_notify('streamld', '*');
    END IF;
    RETURN head_found;
END
$$;

-- For an import: as if the stream had been deleted at this head, unless it exists or has come so far. Its rule stays.
CREATE OR REPLACE FUNCTION streamld.gateway_carry_deletion(p_stream text, p_head bigint)
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $$
DECLARE
    kept streamld.retention_rule[] :=
        ARRAY(SELECT r FROM streamld.retention_rule AS r WHERE NOT r.is_prefix AND r.name = p_stream);
BEGIN
    IF EXISTS (SELECT 1 FROM streamld.deleted_stream WHERE name = p_stream AND head >= p_head) THEN
        RETURN;
    ELSIF (SELECT c.is_new FROM streamld.gateway_create(p_stream) AS c) THEN
        UPDATE streamld.stream_head
        SET head = greatest(head, p_head)
        WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = p_stream);
        PERFORM streamld.delete_stream(p_stream);
        INSERT INTO streamld.retention_rule
        SELECT * FROM unnest(kept);
    END IF;
END
$$;
