-- The captures, and the queue of their changes. These objects are not part of the storage format: `streamld capture`
-- creates them. The SQL files of this directory run as parts of one PL/pgSQL block.

PERFORM pg_advisory_xact_lock(1400130628, -1);

DO $$
BEGIN
    IF to_regclass('streamld.meta') IS NULL THEN
        RAISE EXCEPTION 'streamld: the database has no store' USING HINT = 'Start a gateway first, or apply "streamld sql".';
    ELSIF (SELECT value FROM streamld.meta WHERE key = 'schema_version') IS DISTINCT FROM '2' THEN
        RAISE EXCEPTION 'streamld: this script requires a store in format 2' USING HINT = 'Run "streamld capture" instead.';
    END IF;
END
$$;

-- Returns the position of a new entry in the queue. A sequence would change the application's lastval(), and reading
-- the queue would make SERIALIZABLE writers conflict. The integer part follows the WAL position, which each insert
-- advances, and the fraction distinguishes concurrent writers. With wal_level = minimal, the transaction that created
-- the queue does not log its inserts, so an empty message advances the position.
CREATE OR REPLACE FUNCTION streamld.capture_serial()
RETURNS numeric
LANGUAGE plpgsql
AS $$
DECLARE
    shift numeric;
BEGIN
    IF current_setting('wal_level') = 'minimal' THEN
        PERFORM pg_logical_emit_message(true, 'streamld', '');
    END IF;
    SELECT o.shift INTO shift FROM streamld.capture_origin AS o;
    RETURN (pg_current_wal_insert_lsn() - '0/0'::pg_lsn) + shift + pg_backend_pid() * 1e-10;
END
$$;

-- CREATE INDEX IF NOT EXISTS would block the writers of all captured tables, even if the index exists.
DO $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relname = 'capture') THEN
        RETURN;
    END IF;

    CREATE TABLE streamld.capture (
        stream text COLLATE "C" PRIMARY KEY,
        name text NOT NULL UNIQUE, -- The name of the trigger function, and the prefix of the triggers.
        table_name text NOT NULL,
        selection text NOT NULL,   -- The value of --columns.
        definition text NOT NULL,  -- Empty except for a legacy capture; see store/README.md.
        stream_id bigint NOT NULL  -- 0 if `stream` is a template.
    );

    -- A writer draws `serial` while it holds the row's lock, so the changes of one key are in commit order. Vacuum must
    -- not truncate the table, because that would block the writers. With a template, `stream` is a tenant's stream, or
    -- the bare prefix for a TRUNCATE and for a row without a valid stream.
    CREATE TABLE streamld.capture_queue (
        serial numeric DEFAULT streamld.capture_serial(),
        is_truncate boolean NOT NULL DEFAULT false, -- Deletes all keys that are greater than `key`.
        stream text COLLATE "C" NOT NULL,
        key text COLLATE "C",
        payload json,                               -- NULL for a tombstone.
        problem text,                               -- Why a tombstone replaces the row.
        PRIMARY KEY (stream, serial)
    )
    WITH (autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);

    -- Restoring a dump refreshes this view after it loads the queue, so new entries follow the restored ones whatever
    -- the new cluster's WAL position is. capture_attach() populates it with REFRESH, whose result, unlike that of
    -- CREATE, is visible to writers that have an older snapshot.
    CREATE MATERIALIZED VIEW streamld.capture_origin (shift) AS
    SELECT coalesce(floor(max(serial)), 0) + 1 - (pg_current_wal_insert_lsn() - '0/0'::pg_lsn)
    FROM streamld.capture_queue
    WITH NO DATA;

    CREATE TABLE streamld.capture_failure (
        stream text COLLATE "C" NOT NULL,
        problem text NOT NULL,
        changes bigint NOT NULL,
        last_key text,
        PRIMARY KEY (stream, problem)
    );
END
$$;
