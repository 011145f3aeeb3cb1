-- Roles with minimal privileges. Run this file as the owner of the schema, with permission to create roles. It is safe to
-- run it again. The roles cannot log in, so grant them to your own: GRANT streamld_publisher TO my_application;

DO $$
DECLARE
    wanted text;
BEGIN
    FOREACH wanted IN ARRAY ARRAY['streamld_publisher', 'streamld_reader', 'streamld_gateway'] LOOP
        BEGIN
            EXECUTE format('CREATE ROLE %I NOLOGIN', wanted);
        EXCEPTION
            -- The role exists, or another session has just created it.
            WHEN duplicate_object OR unique_violation THEN
                NULL;
        END;
    END LOOP;
END
$$;

GRANT USAGE ON SCHEMA streamld TO streamld_publisher, streamld_reader, streamld_gateway;

-- A publisher cannot read events.
GRANT EXECUTE ON FUNCTION
    streamld.publish(text, text, text, text, boolean),
    streamld.publish(text, json, text, text, boolean),
    streamld.publish(text, jsonb, text, text, boolean),
    streamld.publish(text, bytea, text, text, boolean),
    streamld.publish_once(text, text, text, text, text, boolean),
    streamld.publish_once(text, text, json, text, text, boolean),
    streamld.publish_once(text, text, jsonb, text, text, boolean),
    streamld.publish_once(text, text, bytea, text, text, boolean),
    streamld.close(text)
TO streamld_publisher;

-- A reader changes nothing. save_offset() must be granted separately, because it can advance any consumer's offset.
GRANT SELECT ON streamld.events, streamld.stream, streamld.consumer, streamld.retention, streamld.schemas TO streamld_reader;
GRANT EXECUTE ON FUNCTION streamld.text_of(bytea), streamld.latest(text) TO streamld_reader;

-- A gateway can serve, import and mirror, but cannot change the schema.
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA streamld TO streamld_gateway;
GRANT SELECT ON ALL TABLES IN SCHEMA streamld TO streamld_gateway;
GRANT INSERT, UPDATE ON streamld.meta, streamld.stream_identity, streamld.stream_head, streamld.attribute TO streamld_gateway;
GRANT INSERT, DELETE ON streamld.event, streamld.idempotency TO streamld_gateway;
GRANT INSERT, UPDATE, DELETE ON streamld.consumer, streamld.key_expiry, streamld.pattern_consumer TO streamld_gateway;
GRANT INSERT ON streamld.journal_queue TO streamld_gateway;
GRANT SELECT, USAGE ON streamld.journal_serial TO streamld_gateway;
