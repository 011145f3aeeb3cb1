-- Roles with the least that each needs. Run by whoever owns the schema and may create roles; may be run again. They
-- cannot log in themselves: GRANT streamld_publisher TO my_application;
-- Roles belong to the whole server, their rights to this database.

DO $$
DECLARE
    wanted text;
BEGIN
    FOREACH wanted IN ARRAY ARRAY['streamld_publisher', 'streamld_reader', 'streamld_gateway'] LOOP
        BEGIN
            EXECUTE format('CREATE ROLE %I NOLOGIN', wanted);
        EXCEPTION
            -- It is there, or somebody else has just made it for another database.
            WHEN duplicate_object OR unique_violation THEN
                NULL;
        END;
    END LOOP;
END
$$;

GRANT USAGE ON SCHEMA streamld TO streamld_publisher, streamld_reader, streamld_gateway;

-- Publishes in its own transactions; reads nothing.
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
TO streamld_publisher, streamld_gateway;

-- Reads events, and which streams and consumers there are; changes nothing. Who consumes by plain SQL also needs
--   GRANT EXECUTE ON FUNCTION streamld.save_offset(text, text, bigint) TO ...;
-- which is no part of this role, since it may move anybody's saved offset.
GRANT SELECT ON streamld.events, streamld.stream, streamld.consumer, streamld.retention, streamld.schemas
TO streamld_reader, streamld_gateway;
GRANT EXECUTE ON FUNCTION streamld.text_of(bytea), streamld.latest(text) TO streamld_reader, streamld_gateway;

-- What `streamld serve` does. It changes no table's shape: a new version's schema is brought by the owner.
GRANT SELECT, INSERT, UPDATE ON streamld.meta, streamld.stream_identity, streamld.stream_head TO streamld_gateway;
GRANT SELECT, INSERT, DELETE ON streamld.event, streamld.idempotency TO streamld_gateway;
GRANT SELECT, INSERT, UPDATE, DELETE ON streamld.consumer TO streamld_gateway;
GRANT SELECT, INSERT, UPDATE ON streamld.attribute TO streamld_gateway;
GRANT SELECT ON
    streamld.retention_rule, streamld.schema_rule, streamld.deleted_stream, streamld.leftover,
    streamld.journal, streamld.journal_head, streamld.journal_queue, streamld.journal_serial
TO streamld_gateway;
GRANT EXECUTE ON FUNCTION
    streamld.gateway_append(
        text[], int[], int[], bigint[], text[], bytea[], int[], int[], text[], boolean[], text[], bytea[], int
    ),
    streamld.require_triggers(),
    streamld.make_stream(text),
    streamld.lock_stream(text),
    streamld.gateway_create(text),
    streamld.gateway_save_offset(text, text, bigint),
    streamld.gateway_trim(text, bigint, boolean, boolean, int),
    streamld.gateway_delete(text, bigint, text, boolean),
    streamld.gateway_carry_deletion(text, bigint),
    streamld.gateway_rewind(text, text, bigint, bigint),
    streamld.promote_copy(bigint),
    streamld.gateway_place(bigint, boolean),
    streamld.gateway_journal(bigint, text, bigint, bigint),
    streamld.gateway_sweep(bigint, bigint),
    streamld.gateway_latest(bigint, bigint, bigint),
    streamld.gateway_read(text[], bigint[], bigint[], text[], bigint[], bigint[], bigint),
    streamld.save_offset(text, text, bigint)
TO streamld_gateway;

-- These remove or refuse events, so a publisher does not get them. Each is all that an application needs for its purpose.
GRANT EXECUTE ON FUNCTION
    streamld.delete_stream(text),
    streamld.set_retention(text, text, bigint, bigint, bigint, bigint, bigint, boolean),
    streamld.remove_retention(text, text),
    streamld.set_schema(text, text, text, text),
    streamld.remove_schema(text, text)
TO streamld_gateway;
