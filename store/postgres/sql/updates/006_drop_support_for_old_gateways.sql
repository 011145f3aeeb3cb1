-- A new store also lacks read_journal(), and reject_format_1() with its triggers. An updated store keeps them, because
-- 0.4.0 looks for them during a rolling upgrade. The triggers reject the statements of format 1 by their text, unless
-- streamld.format is 2.
DROP FUNCTION IF EXISTS streamld.merge_positions(bigint[], bigint, bigint, bigint);
