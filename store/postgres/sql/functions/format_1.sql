-- Rejecting the writes of gateways that use format 1.

-- A gateway checks the format only when it starts. Most statements of format 1 fail because their functions or columns no
-- longer exist. The remaining writes use objects that must keep their names, so they are recognized by their text: the
-- readiness probe, the deletion of consumers and trimmed events, and changes of rules. The C++ library sets
-- streamld.format in transactions, because its callers' own statements can have the same text.
CREATE OR REPLACE FUNCTION streamld.reject_format_1()
RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
    IF current_query() LIKE tg_argv[0] AND current_setting('application_name') LIKE tg_argv[1]
        AND current_setting('streamld.format', true) IS DISTINCT FROM '2' THEN
        RAISE EXCEPTION 'streamld: the store has been migrated to format 2; upgrade this gateway'
            USING ERRCODE = 'undefined_function';
    END IF;
    RETURN NULL;
END
$$;
