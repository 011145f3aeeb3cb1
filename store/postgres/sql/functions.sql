-- All functions. update.sql runs this file again if the store's revision is older than the one below.
--
-- Many functions override planner settings. A session keeps the plans that it made while the tables were small, and a
-- bitmap scan visits every dead version of a row.

\ir functions/streams.sql
\ir functions/append.sql
\ir functions/publish.sql
\ir functions/consumers.sql
\ir functions/rules.sql
\ir functions/read.sql
\ir functions/trim.sql
\ir functions/import.sql
\ir functions/journal.sql
\ir functions/journal_read.sql
\ir functions/sweep.sql

-- Raise the revision whenever you change a function or add an update. It is a comment and not a row, because dumps and
-- logical replication can copy the rows without the functions.
COMMENT ON TABLE streamld.meta IS 'revision 6';
-- Checksum of this revision: f7124cff4f1a
