-- Storage format 2 for Postgres 13 or later. docs/reference/sql.md describes the public views and functions; everything
-- else is internal.
--
-- Times are seconds since 1970 unless a comment says otherwise. Advisory locks use the class 1400130628 ("StLD") with
-- these keys: -1 schema changes, -2 epoch renewal, -3 journal positions, -4 sweeping, -5 the relay of notifications, and
-- 0 to 1023 hashed stream names.

\ir tables.sql
\ir functions.sql
\ir views.sql
\ir triggers.sql
