-- Drops two internal functions whose signatures have changed, and sets the estimate that tables.sql explains.
ALTER TABLE streamld.stream_head ALTER stream_id SET (n_distinct = 1000000);
DROP FUNCTION IF EXISTS
    streamld.merge_positions(bigint[], bigint, bigint, bigint),
    streamld.scan_positions(text, bigint, bigint, bigint);
