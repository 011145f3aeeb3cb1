-- Publishing with SQL.

CREATE OR REPLACE FUNCTION streamld.check_name(what text, name text)
RETURNS void
LANGUAGE plpgsql IMMUTABLE
AS $$
BEGIN
    IF name IS NULL OR octet_length(name) NOT BETWEEN 1 AND 512 THEN
        RAISE EXCEPTION 'streamld: the % must be a text of 1 to 512 bytes', what
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF name COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
        RAISE EXCEPTION 'streamld: the % has a control character', what
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
END
$$;

-- p_text is the payload as text, if the publisher passed text. p_is_json says that it is known to be valid JSON.
CREATE OR REPLACE FUNCTION streamld.check_publish(
    p_stream text, p_bytes bytea, p_text text, p_is_json boolean, p_key text, p_content_type text
)
RETURNS void
LANGUAGE plpgsql STABLE
AS $$
DECLARE
    reason text;
BEGIN
    PERFORM streamld.check_name('stream name', p_stream);
    IF p_stream IN ('.', '..') THEN
        RAISE EXCEPTION 'streamld: the stream name must not be "." or ".."'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    IF p_key IS NOT NULL THEN
        PERFORM streamld.check_name('key', p_key);
    END IF;
    IF p_bytes IS NULL OR octet_length(p_bytes) NOT BETWEEN 1 AND 16777216 THEN
        RAISE EXCEPTION 'streamld: the payload must have 1 byte to 16 MiB'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    IF p_content_type IS NOT NULL AND (
        octet_length(p_content_type) > 255
        OR p_content_type COLLATE "C" !~ '^[-a-z0-9!#$&^_.+]+/[-a-z0-9!#$&^_.+]+$'
    ) THEN
        RAISE EXCEPTION 'streamld: the content type must be NULL or a media type in lower case without parameters'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;

    IF p_content_type IS NULL OR p_content_type = 'application/json' OR p_content_type LIKE '%+json' THEN
        BEGIN
            IF p_text IS NULL THEN
                p_text := convert_from(p_bytes, 'UTF8');
            END IF;
            IF NOT p_is_json THEN
                PERFORM p_text::json;
            END IF;
        EXCEPTION
            WHEN data_exception OR statement_too_complex THEN
                GET STACKED DIAGNOSTICS reason = PG_EXCEPTION_DETAIL;
                RAISE EXCEPTION 'streamld: the payload is not valid JSON'
                    USING ERRCODE = 'invalid_parameter_value', DETAIL = coalesce(nullif(reason, ''), SQLERRM);
        END;
        IF p_content_type = 'application/ld+json' AND json_typeof(p_text::json) <> 'object' THEN
            RAISE EXCEPTION 'streamld: the payload must be a JSON object'
                USING ERRCODE = 'invalid_parameter_value';
        END IF;
    END IF;
END
$$;

-- Splits the wrapper of store/common/attributed.hpp. Returns the arguments unchanged unless wrap() would reproduce them.
CREATE OR REPLACE FUNCTION streamld.split_attributes(
    INOUT content_type text, INOUT payload bytea, OUT attributes text, OUT has_json_wrapper boolean
)
LANGUAGE plpgsql STABLE
AS $$
DECLARE
    is_json_wrapper boolean := content_type = 'application/vnd.streamld.attributed+json';
    separator bytea := convert_to(CASE WHEN is_json_wrapper THEN ',"data":' ELSE E'}\n' END, 'UTF8');
    header_end int := nullif(position(separator IN payload), 0);
    header text := streamld.text_of(substr(payload, 1, header_end - 1));
    inner_type text := split_part(substr(header, 18), '",', 1);
    members text := substr(header, 20 + length(inner_type));
    body bytea := substr(substr(payload, 1, length(payload) - is_json_wrapper::int), header_end + length(separator));
BEGIN
    IF (
        starts_with(header, '{"streamldtype":"') AND members <> '' AND length(body) > 0
        AND octet_length(inner_type) BETWEEN 1 AND 512 AND inner_type COLLATE "C" !~ E'[\\u0001-\\u001f\\u007f-\\u009f]'
        AND (content_type = 'application/vnd.streamld.attributed'
            OR is_json_wrapper AND substr(payload, length(payload)) = '}')
    ) THEN
        content_type := nullif(inner_type, 'application/json');
        payload := body;
        attributes := members;
        has_json_wrapper := is_json_wrapper;
    END IF;
END
$$;

-- Sends the gateways a hint (store/postgres/watch/notifier.hpp). After 64 hints in a transaction it sends a final `*`, which
-- makes them poll. The count is a local setting, so that a rollback undoes it together with the notifications.
-- An application can set streamld.notify = 'off'. Gateways then find its events at their next poll.
CREATE OR REPLACE FUNCTION streamld.notify_gateways(p_hint text)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    sent int := coalesce(nullif(current_setting('streamld.notified', true), ''), '0');
BEGIN
    IF sent <= 64 AND current_setting('streamld.notify', true) IS DISTINCT FROM 'off' THEN
        PERFORM pg_notify('streamld', CASE WHEN sent < 64 THEN p_hint ELSE '*' END),
            set_config('streamld.notified', (sent + 1)::text, true);
    END IF;
END
$$;

-- Implements the overloads of publish().
CREATE OR REPLACE FUNCTION streamld.publish_event(
    p_stream text, p_bytes bytea, p_text text, p_is_json boolean, p_key text, p_content_type text, p_is_snapshot boolean
)
RETURNS bigint
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
AS $$
DECLARE
    id bigint;
    old_head bigint;
    has_ended boolean;
    head_row tid;
    now_ms bigint;
    members text;
    is_json_wrapper boolean;
BEGIN
    PERFORM streamld.check_publish(p_stream, p_bytes, p_text, p_is_json, p_key, p_content_type);
    IF starts_with(p_content_type, 'application/vnd.streamld.attributed') THEN
        SELECT * INTO p_content_type, p_bytes, members, is_json_wrapper
        FROM streamld.split_attributes(p_content_type, p_bytes);
    END IF;

    -- This is the usual case of lock_or_create() and require_schema() in one statement, which is much cheaper.
    SELECT stream_id, head, is_closed, ctid
    INTO id, old_head, has_ended, head_row
    FROM streamld.stream_head
    WHERE stream_id = (SELECT i.id FROM streamld.stream_identity AS i WHERE i.name = p_stream)
        AND EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = 'queue_sweep')
    ORDER BY generation DESC
    LIMIT 1
    FOR NO KEY UPDATE;
    IF NOT FOUND THEN
        SELECT l.id, l.head, l.is_closed, l.head_row
        INTO id, old_head, has_ended, head_row
        FROM streamld.lock_or_create(p_stream) AS l;
    END IF;
    IF old_head = 9007199254740991 THEN
        RAISE EXCEPTION 'streamld: the stream is full'
            USING ERRCODE = 'program_limit_exceeded';
    ELSIF has_ended THEN
        RAISE EXCEPTION 'streamld: the stream is closed'
            USING ERRCODE = 'object_not_in_prerequisite_state';
    ELSIF EXISTS (SELECT 1 FROM streamld.attribute WHERE stream_id = id AND name = 'streamld.mirrored') THEN
        PERFORM streamld.promote_copy(id);
    END IF;

    now_ms := floor(extract(epoch FROM clock_timestamp()) * 1000);
    UPDATE streamld.stream_head
    SET head = head + 1, generation = (head + 1) / 32, last_event_at = now_ms / 1000
    WHERE ctid = head_row;
    INSERT INTO streamld.journal_queue (stream_ids, afters, throughs, kind)
    VALUES (ARRAY[id], ARRAY[old_head], ARRAY[old_head + 1], 0);
    INSERT INTO streamld.event (
        stream_id, sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload,
        attributes, has_json_wrapper
    )
    VALUES (
        id, old_head + 1, now_ms / 1000, now_ms % 1000, coalesce(p_is_snapshot, false), false,
        nullif(p_content_type, 'application/json'), p_key, p_bytes, members, is_json_wrapper
    );
    -- A gateway that holds this lock polls instead (store/postgres/notification_relay.hpp).
    IF (CASE WHEN pg_try_advisory_lock_shared(1400130628, -5) THEN pg_advisory_unlock_shared(1400130628, -5) END) THEN
        PERFORM streamld.notify_gateways(old_head + 1 || ' ' || p_stream);
    END IF;
    RETURN old_head + 1;
END
$$;

-- Computes the same hash as store/common/fingerprint.cpp does for a single event. Each part is a little-endian number of
-- 8 bytes, followed by a string if the number is a length.
CREATE OR REPLACE FUNCTION streamld.fingerprint_of(
    p_bytes bytea, p_key text, p_content_type text, p_is_snapshot boolean
)
RETURNS bytea
LANGUAGE sql IMMUTABLE
AS $$
    SELECT sha256(string_agg(part.bytes, '' ORDER BY part.place))
    FROM (
        SELECT
            p.place,
            (SELECT string_agg(substr(int8send(p.number), n, 1), '' ORDER BY n DESC) FROM generate_series(1, 8) AS n)
                || p.bytes AS bytes
        FROM (
            VALUES
                (1, octet_length(coalesce(p_content_type, 'application/json')),
                    convert_to(coalesce(p_content_type, 'application/json'), 'UTF8')),
                (2, 0, ''),
                (3, 1, ''),
                (4, (p_key IS NOT NULL)::int, ''),
                (5, octet_length(coalesce(p_key, '')), convert_to(coalesce(p_key, ''), 'UTF8')),
                (6, coalesce(p_is_snapshot, false)::int, ''),
                (7, octet_length(p_bytes), p_bytes)
        ) AS p (place, number, bytes)
    ) AS part
$$;

-- Implements the overloads of publish_once().
CREATE OR REPLACE FUNCTION streamld.publish_event_once(
    p_stream text, p_idempotency_key text, p_bytes bytea, p_text text, p_is_json boolean, p_key text, p_content_type text,
    p_is_snapshot boolean
)
RETURNS bigint
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
AS $$
DECLARE
    locked record;
    new_fingerprint bytea;
    is_same boolean;
    sequence bigint;
BEGIN
    IF p_idempotency_key IS NULL OR octet_length(p_idempotency_key) > 512 OR p_idempotency_key COLLATE "C" !~ '^[!-~]+$' THEN
        RAISE EXCEPTION 'streamld: the idempotency key must be a text of 1 to 512 visible ASCII characters'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    PERFORM streamld.check_publish(p_stream, p_bytes, p_text, p_is_json, p_key, p_content_type);
    new_fingerprint := streamld.fingerprint_of(p_bytes, p_key, p_content_type, p_is_snapshot);

    -- A concurrent call with the same key waits here, and then finds the key.
    locked := streamld.lock_or_create(p_stream);
    SELECT t.fingerprint = new_fingerprint, t.last
    INTO is_same, sequence
    FROM streamld.idempotency AS t
    WHERE t.stream_id = locked.id AND t.token = p_idempotency_key;
    IF NOT FOUND THEN
        sequence := streamld.publish_event(p_stream, p_bytes, p_text, p_is_json, p_key, p_content_type, p_is_snapshot);
        INSERT INTO streamld.idempotency (stream_id, token, fingerprint, first, last, created_at)
        VALUES (
            locked.id, p_idempotency_key, new_fingerprint, sequence, sequence, floor(extract(epoch FROM clock_timestamp()))
        );
    ELSIF NOT is_same THEN
        RAISE EXCEPTION 'streamld: this idempotency key was used for another publish'
            USING ERRCODE = 'unique_violation';
    END IF;
    RETURN sequence;
END
$$;

-- The public functions specify COLLATE "C" because their arguments can come from columns with other collations.
CREATE OR REPLACE FUNCTION streamld.publish(
    stream text, payload text, key text DEFAULT NULL, content_type text DEFAULT NULL, is_snapshot boolean DEFAULT false
)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    RETURN streamld.publish_event(stream COLLATE "C",
        convert_to(payload, 'UTF8'), payload, false, key, content_type, is_snapshot);
END
$$;

CREATE OR REPLACE FUNCTION streamld.publish(
    stream text, payload json, key text DEFAULT NULL, content_type text DEFAULT NULL, is_snapshot boolean DEFAULT false
)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    RETURN streamld.publish_event(stream COLLATE "C",
        convert_to(payload::text, 'UTF8'), payload::text, true, key, content_type, is_snapshot);
END
$$;

CREATE OR REPLACE FUNCTION streamld.publish(
    stream text, payload jsonb, key text DEFAULT NULL, content_type text DEFAULT NULL, is_snapshot boolean DEFAULT false
)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    RETURN streamld.publish_event(stream COLLATE "C",
        convert_to(payload::text, 'UTF8'), payload::text, true, key, content_type, is_snapshot);
END
$$;

CREATE OR REPLACE FUNCTION streamld.publish(
    stream text, payload bytea, key text DEFAULT NULL, content_type text DEFAULT NULL, is_snapshot boolean DEFAULT false
)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    RETURN streamld.publish_event(stream COLLATE "C",
        payload, NULL, false, key, content_type, is_snapshot);
END
$$;

CREATE OR REPLACE FUNCTION streamld.publish_once(
    stream text, idempotency_key text, payload text, key text DEFAULT NULL, content_type text DEFAULT NULL,
    is_snapshot boolean DEFAULT false
)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    RETURN streamld.publish_event_once(stream COLLATE "C", idempotency_key,
        convert_to(payload, 'UTF8'), payload, false, key, content_type, is_snapshot);
END
$$;

CREATE OR REPLACE FUNCTION streamld.publish_once(
    stream text, idempotency_key text, payload json, key text DEFAULT NULL, content_type text DEFAULT NULL,
    is_snapshot boolean DEFAULT false
)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    RETURN streamld.publish_event_once(stream COLLATE "C", idempotency_key,
        convert_to(payload::text, 'UTF8'), payload::text, true, key, content_type, is_snapshot);
END
$$;

CREATE OR REPLACE FUNCTION streamld.publish_once(
    stream text, idempotency_key text, payload jsonb, key text DEFAULT NULL, content_type text DEFAULT NULL,
    is_snapshot boolean DEFAULT false
)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    RETURN streamld.publish_event_once(stream COLLATE "C", idempotency_key,
        convert_to(payload::text, 'UTF8'), payload::text, true, key, content_type, is_snapshot);
END
$$;

CREATE OR REPLACE FUNCTION streamld.publish_once(
    stream text, idempotency_key text, payload bytea, key text DEFAULT NULL, content_type text DEFAULT NULL,
    is_snapshot boolean DEFAULT false
)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    RETURN streamld.publish_event_once(stream COLLATE "C", idempotency_key,
        payload, NULL, false, key, content_type, is_snapshot);
END
$$;

CREATE OR REPLACE FUNCTION streamld.close(stream text)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
    locked record;
BEGIN
    PERFORM streamld.check_name('stream name', stream);
    IF stream COLLATE "C" IN ('.', '..') THEN
        RAISE EXCEPTION 'streamld: the stream name must not be "." or ".."'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    locked := streamld.lock_or_create(stream COLLATE "C");
    IF NOT locked.is_closed THEN
        PERFORM streamld.promote_copy(locked.id), streamld.end_stream(stream COLLATE "C"), streamld.notify_gateways('*');
    END IF;
    RETURN locked.head;
END
$$;
