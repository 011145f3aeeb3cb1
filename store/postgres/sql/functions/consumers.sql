-- Saving the offsets of consumers.

-- status: 0 saved (or already higher), 1 unknown stream, 2 the offset is beyond the head. Saving 0 registers the
-- consumer, so that guarded trims wait for it.
CREATE OR REPLACE FUNCTION streamld.save_consumer(p_stream text, p_consumer text, p_offset bigint)
RETURNS TABLE (status int, saved bigint, advanced boolean, head bigint)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
AS $$
#variable_conflict use_column
DECLARE
    found_id bigint;
BEGIN
    status := 0;
    saved := 0;
    advanced := false;
    SELECT s.id, s.head
    INTO found_id, head
    FROM streamld.stream AS s
    WHERE s.name = p_stream;

    IF found_id IS NULL THEN
        status := 1;
        head := 0;
    ELSIF p_offset > head THEN
        status := 2;
    ELSE
        -- Waits for a concurrent save of the same offset, and then compares with its result.
        INSERT INTO streamld.consumer AS c (stream_id, name, saved)
        VALUES (found_id, p_consumer, p_offset)
        ON CONFLICT (stream_id, name) DO UPDATE
        SET saved = excluded.saved
        WHERE c.saved < excluded.saved;
        advanced := FOUND AND p_offset > 0;
        SELECT c.saved
        INTO saved
        FROM streamld.consumer AS c
        WHERE c.stream_id = found_id AND c.name = p_consumer;
        saved := coalesce(saved, p_offset);
    END IF;
    RETURN NEXT;
END
$$;

CREATE OR REPLACE FUNCTION streamld.save_offset(stream text, consumer text, "offset" bigint)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
    outcome record;
BEGIN
    PERFORM streamld.check_name('consumer name', consumer);
    IF consumer COLLATE "C" IN ('.', '..') THEN
        RAISE EXCEPTION 'streamld: the consumer name must not be "." or ".."'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF "offset" IS NULL OR "offset" < 0 THEN
        RAISE EXCEPTION 'streamld: the offset must be a number from 0'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    SELECT g.status, g.saved, g.head
    INTO outcome
    FROM streamld.save_consumer(stream COLLATE "C", consumer, "offset") AS g;
    IF outcome.status = 1 THEN
        RAISE EXCEPTION 'streamld: the stream does not exist'
            USING ERRCODE = 'no_data_found';
    ELSIF outcome.status = 2 THEN
        RAISE EXCEPTION 'streamld: the offset is beyond the head of the stream, %', outcome.head
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    RETURN outcome.saved;
END
$$;
