-- Reading the journal. The position of an archived deletion is negative (see tables.sql), and its `place` is not.

-- The number of entries at the journal's end that are never archived, so that follow_journal() can ignore the archive.
CREATE OR REPLACE FUNCTION streamld.unarchived_entries()
RETURNS int
LANGUAGE sql IMMUTABLE
AS 'SELECT 512';

-- Returns the lowest p_count positions of these streams after p_after. It widens a range of positions until the range has
-- enough entries, because reading p_count entries of every stream would be too expensive. It omits archived deletions.
CREATE OR REPLACE FUNCTION streamld.merge_entries(p_ids bigint[], p_after bigint, p_head bigint, p_count bigint)
RETURNS bigint[]
LANGUAGE plpgsql STABLE
AS $$
DECLARE
    firsts bigint[];
    positions bigint[];
    width bigint := p_count;
BEGIN
    -- With a plain equality instead of ANY, the planner could scan the primary key for the requested order.
    SELECT array_agg(id ORDER BY position), array_agg(position ORDER BY position)
    INTO p_ids, firsts
    FROM unnest(p_ids) AS u (id)
    CROSS JOIN LATERAL (
        SELECT position
        FROM streamld.journal
        WHERE stream_id = ANY (ARRAY[u.id]) AND position > p_after
        ORDER BY stream_id, position
        LIMIT 1
    ) AS j;
    WHILE firsts IS NOT NULL LOOP
        SELECT array_agg(position ORDER BY position)
        INTO positions
        FROM unnest(p_ids[:p_count], firsts[:p_count]) AS u (id, first)
        CROSS JOIN LATERAL (
            SELECT position
            FROM streamld.journal
            WHERE stream_id = ANY (ARRAY[u.id]) AND position BETWEEN u.first AND firsts[1] + width
            ORDER BY stream_id, position
            LIMIT p_count
        ) AS j
        WHERE u.first <= firsts[1] + width;
        EXIT WHEN cardinality(positions) >= p_count OR firsts[1] + width >= p_head;
        width := least(width * greatest(2 * p_count / cardinality(positions), 4), p_head);
    END LOOP;
    RETURN coalesce(positions[:p_count], '{}');
END
$$;

-- Returns the positions of these streams' archived deletions after p_after.
CREATE OR REPLACE FUNCTION streamld.archived_deletions(p_ids bigint[], p_after bigint)
RETURNS SETOF bigint
LANGUAGE sql STABLE
AS $$
    SELECT position FROM streamld.journal WHERE stream_id = ANY (ARRAY(SELECT -unnest(p_ids))) AND -position > p_after
$$;

-- Returns the p_rows entries after p_after, in order.
CREATE OR REPLACE FUNCTION streamld.next_entries(p_after bigint, p_rows bigint, p_with_archive boolean)
RETURNS TABLE (place bigint, "position" bigint, stream_id bigint, kind smallint)
LANGUAGE sql STABLE
AS $$
    (SELECT position, position, stream_id, kind FROM streamld.journal WHERE position > p_after ORDER BY 1 LIMIT p_rows)
    UNION ALL (
        SELECT -position, position, -stream_id, kind
        FROM (SELECT * FROM streamld.journal WHERE p_with_archive AND position < -p_after ORDER BY position DESC LIMIT p_rows) AS a
        ORDER BY 1)
    ORDER BY 1
    LIMIT p_rows
$$;

-- Returns the positions of at most p_count entries with this prefix, among the p_rows entries after p_after.
CREATE OR REPLACE FUNCTION streamld.scan_positions(
    p_prefix text, p_after bigint, p_rows bigint, p_count bigint, p_with_deletions boolean
)
RETURNS bigint[]
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN ARRAY(
        SELECT position
        FROM streamld.next_entries(p_after, p_rows, p_with_deletions) AS j
        WHERE (p_with_deletions OR j.kind <> 2) AND (p_prefix = '' OR starts_with(CASE j.kind
            WHEN 2 THEN (SELECT name FROM streamld.deleted_stream WHERE stream_id = j.stream_id LIMIT 1)
            ELSE (SELECT name FROM streamld.stream_identity WHERE id = j.stream_id)
        END, p_prefix))
        ORDER BY place
        LIMIT p_count);
END
$$;

-- Returns the ids of the streams with these names and prefixes, or NULL if there are p_limit or more.
CREATE OR REPLACE FUNCTION streamld.matching_ids(
    p_streams text[], p_prefixes text[], p_with_deletions boolean, p_limit bigint, OUT ids bigint[], OUT deleted_ids bigint[]
)
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    SELECT coalesce(array_agg(id), '{}'), array_agg(id) FILTER (WHERE is_deleted)
    INTO ids, deleted_ids
    FROM (
        SELECT s.*
        FROM (
            SELECT low, low FROM unnest(p_streams) AS low
            UNION ALL
            SELECT low, low || repeat(chr(1114111), 128) FROM unnest(p_prefixes) AS low
        ) AS r (low, high)
        CROSS JOIN LATERAL (
            SELECT id, false FROM streamld.stream_identity WHERE name BETWEEN r.low AND r.high
            UNION ALL
            SELECT stream_id, true FROM streamld.deleted_stream WHERE p_with_deletions AND name BETWEEN r.low AND r.high
            LIMIT p_limit
        ) AS s (id, is_deleted)
        LIMIT p_limit
    ) AS found
    HAVING count(*) < p_limit;
END
$$;

-- Implements journal_request (store/backend/journal.hpp). Returns at most p_count entries, followed by a row without `kind` whose
-- `place` says how far the journal was searched. With a higher ROWS, the caller's subqueries could trigger JIT compilation.
CREATE OR REPLACE FUNCTION streamld.read_entries(
    p_after bigint, p_prefix text, p_count bigint, p_wanted_streams text[], p_wanted_prefixes text[], p_with_deletions boolean
)
RETURNS TABLE (place bigint, kind smallint, stream text, epoch text, after bigint, through bigint)
LANGUAGE plpgsql STABLE ROWS 1
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
#variable_conflict use_column
DECLARE
    newest bigint := (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1);
    scan_rows bigint := 4096;
    merged_ids bigint[];
    deleted bigint[];
    positions bigint[];
BEGIN
    place := p_after;
    p_after := greatest(p_after, 0);
    IF p_count = 0 OR p_after >= newest THEN
        RETURN NEXT;
        RETURN;
    END IF;

    IF p_wanted_streams <> '{}' OR p_wanted_prefixes <> '{}' THEN
        SELECT * INTO merged_ids, deleted
        FROM streamld.matching_ids(p_wanted_streams, p_wanted_prefixes, p_with_deletions, least(newest - p_after + 64, 4096));
    END IF;
    -- A sample predicts how many entries a scan would need to fill the page. A merge is cheaper if the prefix matches
    -- fewer than half as many streams.
    IF merged_ids IS NULL AND p_prefix <> '' AND newest - p_after > 128 THEN
        scan_rows := least(newest - p_after, 100000,
            p_count * 64 / nullif(cardinality(streamld.scan_positions(p_prefix, p_after, 64, 64, p_with_deletions)), 0));
        SELECT * INTO merged_ids, deleted FROM streamld.matching_ids('{}', ARRAY[p_prefix], p_with_deletions, scan_rows / 2);
    END IF;
    IF merged_ids IS NOT NULL THEN
        positions := streamld.merge_entries(merged_ids, p_after, newest, p_count);
        IF deleted IS NOT NULL THEN
            positions := positions || ARRAY(SELECT * FROM streamld.archived_deletions(deleted, p_after));
            positions := ARRAY(SELECT p FROM unnest(positions) AS p ORDER BY abs(p) LIMIT p_count);
        END IF;
        place := coalesce(abs(positions[p_count]), newest);
    ELSE
        scan_rows := greatest(scan_rows, 4096);
        positions := streamld.scan_positions(p_prefix, p_after, scan_rows, p_count, p_with_deletions);
        place := coalesce(abs(positions[p_count]), CASE WHEN newest - p_after <= scan_rows THEN newest END);
        IF place IS NULL THEN
            place := coalesce(
                (SELECT place FROM streamld.next_entries(p_after, scan_rows, p_with_deletions) OFFSET scan_rows - 1), newest);
        END IF;
    END IF;

    RETURN QUERY
    SELECT abs(j.position), j.kind, named.name, named.epoch, j.after, j.through
    FROM streamld.journal AS j
    CROSS JOIN LATERAL (
        SELECT s.name, s.epoch
        FROM streamld.stream AS s
        WHERE j.kind <> 2 AND s.id = j.stream_id AND s.horizon <= j.through
        UNION ALL
        SELECT d.name, ''
        FROM streamld.deleted_stream AS d
        WHERE j.kind = 2 AND d.stream_id = abs(j.stream_id)
        LIMIT 1
    ) AS named
    WHERE j.position = ANY (positions)
    ORDER BY 1;
    RETURN NEXT;
END
$$;

-- For a reader at the journal's end: assigns positions, and returns all entries after p_after with their events. A row
-- has the columns of read/read_pages.sql without `scanned`, followed by those of read/read_journal.sql. An entry has
-- one row for each event, or one row without an event. A row without `stream` only carries the journal's state. There is
-- no row if the server cannot assign positions, or if the reader is p_count entries behind, or so far that
-- archive_deletions() could have moved an entry.
--
-- The entries have equal shares of p_bytes, and so do the events of an entry. An event counts as at least 512 bytes, and
-- is omitted if it exceeds its share, so the payloads of a bulk load are not read.
CREATE OR REPLACE FUNCTION streamld.follow_journal(p_after bigint, p_count bigint, p_bytes bigint)
RETURNS TABLE (
    epoch text, head bigint, horizon bigint, is_closed boolean, floor bigint, purged_through bigint,
    has_trimmed_snapshot boolean, close_reason text,
    sequence bigint, created_at bigint, millisecond smallint, is_snapshot boolean, is_validated boolean, content_type text,
    key text, payload bytea, attributes text, has_json_wrapper boolean,
    place bigint, kind smallint, stream text, stream_epoch text, after bigint, through bigint, end_reason text,
    journal_head bigint, journal_epoch text, journal_origins text
)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET jit = off SET lock_timeout = '1s'
AS $$
#variable_conflict use_column
DECLARE
    placed bigint := streamld.assign_positions(p_count, true);
BEGIN
    -- Lateral joins preserve the order of the entries. The epoch must equal that of read/read_journal.sql.
    RETURN QUERY
    SELECT entry.*, state.head,
        left(encode(sha256(convert_to(concat(least(seed, renewal), ' ', greatest(seed, renewal)), 'UTF8')), 'hex'), 16),
        (SELECT value FROM streamld.meta WHERE key = 'journal_origins')
    FROM (
        SELECT head, (SELECT value COLLATE "C" FROM streamld.meta WHERE key = 'journal_epoch') AS seed,
            (SELECT value COLLATE "C" FROM streamld.meta WHERE key = 'epochs_renewed') AS renewal
        FROM streamld.journal_head
        ORDER BY head DESC
        LIMIT 1
    ) AS state
    LEFT JOIN LATERAL (
        SELECT i.epoch, h.head, h.horizon, h.is_closed, h.floor, h.purged_through, h.has_trimmed_snapshot, h.close_reason,
            e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_validated, e.content_type, e.key, e.payload,
            e.attributes, e.has_json_wrapper, j.position, j.kind,
            CASE
                WHEN j.kind = 2 THEN (SELECT name FROM streamld.deleted_stream WHERE stream_id = j.stream_id LIMIT 1)
                WHEN h.horizon <= j.through THEN i.name
            END,
            i.epoch, j.after, j.through, CASE WHEN j.kind = 1 THEN h.close_reason END
        FROM (
            SELECT *, p_bytes / greatest((state.head - p_after) * (through - after), 1) AS share
            FROM streamld.journal
            WHERE position > p_after
            ORDER BY position
            OFFSET 0
        ) AS j
        LEFT JOIN LATERAL (SELECT * FROM streamld.stream_identity WHERE id = j.stream_id OFFSET 0) AS i ON true
        LEFT JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h ON true
        LEFT JOIN LATERAL (
            SELECT *
            FROM streamld.event
            WHERE j.share >= 512 AND stream_id = i.id AND sequence > greatest(j.after, h.horizon) AND sequence <= j.through
                AND octet_length(payload) + coalesce(octet_length(attributes), 0) <= j.share
            ORDER BY sequence
        ) AS e ON true
        OFFSET 0
    ) AS entry ON true
    WHERE placed BETWEEN 0 AND p_count - 1 AND state.head - p_after < least(p_count, streamld.unarchived_entries()) AND p_after >= 0;
END
$$;
