-- Drops the functions that swept one stream at a time. Only sweep() called them. Their successors have the same names,
-- because `streamld verify` of an earlier version looks for those.
DROP FUNCTION IF EXISTS
    streamld.sweep_events(bigint, bigint, boolean, bigint, bigint),
    streamld.sweep_tombstones(bigint, bigint, bigint, bigint),
    streamld.sweep_journal(bigint, bigint, bigint, bigint),
    streamld.sweep_idempotency_keys(bigint, bigint, bigint, bigint, bigint),
    streamld.sweep_stream(bigint, boolean, bigint);
