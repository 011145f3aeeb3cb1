-- Drops the functions that served only gateways before 0.2.0.
DROP FUNCTION IF EXISTS
    streamld.merge_positions(bigint[], bigint, bigint, bigint),
    streamld.read_journal(bigint, text, bigint);

-- The triggers of this function reject the statements of format 1 by their text, unless streamld.format is 2. They are
-- harmless, so they remain if a transaction is using one of their tables: publishers would queue behind a longer wait.
BEGIN
    SET LOCAL lock_timeout = '100ms';
    DROP FUNCTION IF EXISTS streamld.reject_format_1() CASCADE;
    SET LOCAL lock_timeout = '3s';
EXCEPTION
    WHEN lock_not_available OR deadlock_detected THEN
        NULL;
END;
