-- The rows of an empty store.
INSERT INTO streamld.journal_head (head, serial, snapshot)
VALUES (0, 0, pg_current_snapshot());

INSERT INTO streamld.meta (key, value)
VALUES ('schema_version', '2'), ('journal_epoch', left(replace(gen_random_uuid()::text, '-', ''), 16));
