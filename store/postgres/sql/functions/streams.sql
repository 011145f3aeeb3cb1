-- Locking, creating and closing streams.

-- Prevents writes while a dump is being loaded, which creates the triggers last, and after a dump in format 1 has replaced
-- the tables. A transaction with an older snapshot cannot tell, because the snapshot may predate the trigger.
CREATE OR REPLACE FUNCTION streamld.require_schema()
RETURNS void
LANGUAGE plpgsql
AS $$
BEGIN
    PERFORM 1
    FROM pg_trigger
    WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = 'queue_sweep';
    IF NOT FOUND AND current_setting('transaction_isolation') = 'read committed' THEN
        RAISE EXCEPTION 'streamld: the schema lacks its triggers; a dump may still be loading, or need `streamld migrate`'
            USING ERRCODE = 'undefined_object';
    END IF;
END
$$;

-- Locks a stream until the transaction ends. Returns NULLs if the stream does not exist. head_row is valid until the row
-- is updated. The function retries because the stream can be deleted and recreated while it waits.
CREATE OR REPLACE FUNCTION streamld.lock_stream(p_stream text, OUT id bigint, OUT head bigint, OUT is_closed boolean, OUT head_row tid)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
AS $$
BEGIN
    PERFORM streamld.require_schema();
    FOR attempt IN 1..1000 LOOP
        SELECT i.id, h.head, h.is_closed, h.ctid
        INTO id, head, is_closed, head_row
        FROM streamld.stream_identity AS i
        LEFT JOIN LATERAL (
            SELECT t.head, t.is_closed, t.ctid
            FROM streamld.stream_head AS t
            WHERE t.stream_id = i.id
            ORDER BY t.generation DESC
            LIMIT 1
            FOR NO KEY UPDATE
        ) AS h ON true
        WHERE i.name = p_stream;
        IF NOT FOUND OR head IS NOT NULL THEN
            RETURN;
        END IF;
    END LOOP;
    RAISE EXCEPTION 'streamld: the stream has no head'
        USING ERRCODE = 'object_not_in_prerequisite_state';
END
$$;

-- As lock_stream(), but creates a missing stream. The shared lock on the name lets append_events() detect a concurrent
-- creation without waiting. Names are hashed so that creating 100,000 streams does not fill the lock table.
CREATE OR REPLACE FUNCTION streamld.lock_or_create(
    p_stream text, OUT id bigint, OUT head bigint, OUT is_closed boolean, OUT head_row tid, OUT is_new boolean
)
LANGUAGE plpgsql
AS $$
BEGIN
    is_new := false;
    FOR attempt IN 1..1000 LOOP
        SELECT * INTO id, head, is_closed, head_row FROM streamld.lock_stream(p_stream);
        IF id IS NOT NULL THEN
            RETURN;
        END IF;
        PERFORM pg_advisory_xact_lock_shared(1400130628, hashtext(p_stream COLLATE "C") & 1023);
        INSERT INTO streamld.stream_identity AS i (name)
        VALUES (p_stream)
        ON CONFLICT (name) DO NOTHING
        RETURNING i.id INTO id;
        is_new := FOUND;
        IF is_new THEN
            INSERT INTO streamld.stream_head AS h (stream_id)
            VALUES (id)
            RETURNING h.stream_id, h.head, h.is_closed, h.ctid INTO id, head, is_closed, head_row;
            RETURN;
        END IF;
    END LOOP;
    RAISE EXCEPTION 'streamld: other transactions keep creating and deleting the stream'
        USING ERRCODE = 'serialization_failure';
END
$$;

-- Creates a stream. An existing stream is neither locked nor waited for.
CREATE OR REPLACE FUNCTION streamld.create_stream(p_stream text, OUT is_new boolean, OUT epoch text, OUT head bigint,
    OUT horizon bigint, OUT is_closed boolean, OUT floor bigint, OUT purged_through bigint,
    OUT has_trimmed_snapshot boolean, OUT created_at bigint, OUT last_event_at bigint)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
AS $$
BEGIN
    is_new := false;
    FOR pass IN 1..2 LOOP
        SELECT i.epoch, h.head, h.horizon, h.is_closed, h.floor, h.purged_through, h.has_trimmed_snapshot, i.created_at,
            h.last_event_at
        INTO epoch, head, horizon, is_closed, floor, purged_through, has_trimmed_snapshot, created_at, last_event_at
        FROM streamld.stream_identity AS i
        CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
        WHERE i.name = p_stream;
        EXIT WHEN FOUND;
        is_new := (streamld.lock_or_create(p_stream)).is_new;
    END LOOP;
END
$$;

-- Starts a recreated stream at its predecessor's head. The caller has inserted the name, and has therefore waited for any
-- concurrent deletion of it.
CREATE OR REPLACE FUNCTION streamld.continue_numbers()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $$
DECLARE
    new_name text := (SELECT name FROM streamld.stream_identity WHERE id = new.stream_id);
BEGIN
    -- An older snapshot may not show the newest deletion. This insert then causes a serialization failure.
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        INSERT INTO streamld.deleted_stream (name, head, stream_id)
        VALUES (new_name, 0, new.stream_id)
        ON CONFLICT (name) DO NOTHING;
        IF FOUND THEN
            DELETE FROM streamld.deleted_stream WHERE name = new_name;
        END IF;
    END IF;
    -- The id was drawn before the wait, so it can be lower than the predecessor's.
    WHILE new.stream_id <= (SELECT stream_id FROM streamld.deleted_stream WHERE name = new_name) LOOP
        UPDATE streamld.stream_identity
        SET id = DEFAULT
        WHERE name = new_name
        RETURNING id INTO new.stream_id;
    END LOOP;
    new.head := coalesce((SELECT head FROM streamld.deleted_stream WHERE name = new_name), 0);
    new.horizon := new.head;
    new.floor := new.head;
    RETURN new;
END
$$;

-- The first local write promotes a mirror's copy (store/common/copy_marks.hpp). It gets a new epoch, because upstream may
-- have used the next numbers for other events. The caller has locked the stream. Returns the stream's epoch.
CREATE OR REPLACE FUNCTION streamld.promote_copy(p_id bigint)
RETURNS text
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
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

-- Closes a stream if it exists and is open. Unlike close(), this neither promotes a copy nor notifies gateways.
CREATE OR REPLACE FUNCTION streamld.end_stream(p_stream text)
RETURNS void
LANGUAGE plpgsql
SET enable_seqscan = off
AS $$
DECLARE
    locked record := streamld.lock_stream(p_stream);
BEGIN
    IF NOT locked.is_closed THEN
        UPDATE streamld.stream_head SET is_closed = true WHERE ctid = locked.head_row;
        INSERT INTO streamld.journal_queue (stream_ids, afters, throughs, kind)
        VALUES (ARRAY[locked.id], ARRAY[locked.head], ARRAY[locked.head], 1);
    END IF;
END
$$;
