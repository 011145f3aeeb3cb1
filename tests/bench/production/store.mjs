// The SQL of the production workload: seeding a store, dating its events, and measuring how far retention is behind.
// The journal lists the seeded events from oldest to newest, so no query has to visit every stream.

export const prefix = "user.";
export const keysPerStream = 5;

/** A JSON payload of 256 bytes. */
export const payloadOf = (members = {}) => JSON.stringify({ ...members, text: "x".repeat(256 - JSON.stringify({ ...members, text: "" }).length) });

/**
 * Fills an empty store as if `rate` events per second had been published until now. Each pass over the streams adds one event to
 * each of them. The prime 7919 scatters the streams, and must not divide their number.
 */
export async function seed(sql, { streams, eventsPerStream, rate }) {
  const events = streams * eventsPerStream;
  const firstMs = Date.now() - Math.ceil((events * 1000) / rate);
  const history = `(
    SELECT n + 1 AS position, n * 7919 % ${streams} + 1 AS stream_id, n / ${streams} + 1 AS sequence, ${firstMs} + n * 1000 / ${rate} AS ms
    FROM generate_series(0::bigint, ${events - 1}) AS n) AS history`;
  await sql.run(`
    INSERT INTO streamld.stream_identity (name, created_at)
    SELECT '${prefix}' || n, ${firstMs} / 1000 - 30 * 86400 FROM generate_series(0, ${streams - 1}) AS n;
    INSERT INTO streamld.stream_head (stream_id, head, generation, last_event_at)
    SELECT stream_id, sequence, sequence / 32, ms / 1000 FROM ${history} WHERE sequence = ${eventsPerStream} ORDER BY stream_id;
    INSERT INTO streamld.event (stream_id, sequence, created_at, millisecond, key, payload)
    SELECT stream_id, sequence, ms / 1000, ms % 1000, 'k' || sequence % ${keysPerStream}, '${payloadOf()}' FROM ${history};
    INSERT INTO streamld.journal (position, stream_id, after, through, kind)
    SELECT position, stream_id, sequence - 1, sequence, 0 FROM ${history};
    UPDATE streamld.journal_head SET head = ${events}`);
  await settle(sql);
}

async function settle(sql) {
  await sql.run("VACUUM ANALYZE");
  await sql.run("CHECKPOINT");
}

/** The heads of the first `count` streams, which are those with a subscriber. */
export async function readHeads(sql, count) {
  const rows = await sql.run("SELECT head FROM streamld.stream WHERE id <= $1 ORDER BY id", [count]);
  return rows.map(({ head }) => Number(head));
}

/** Publishes one event to every tenth of the first `count` streams. */
export const publishToEveryTenth = (sql, count) =>
  sql.run(`SELECT streamld.publish('${prefix}' || n, '${payloadOf()}', key => 'k0') FROM generate_series(0, ${count - 1}, 10) AS n`);

const isVisible = "j.through > (SELECT horizon FROM streamld.stream_head WHERE stream_id = j.stream_id ORDER BY generation DESC LIMIT 1)";

/** The journal position and the age in seconds of the oldest stored event that meets the condition. */
async function findOldest(sql, condition, from = 0) {
  const [oldest] = await sql.run(`
    SELECT j.position, date_part('epoch', now()) - e.created_at - e.millisecond / 1000.0 AS age
    FROM streamld.journal AS j
    CROSS JOIN LATERAL (SELECT created_at, millisecond FROM streamld.event WHERE (stream_id, sequence) = (j.stream_id, j.through) LIMIT 1) AS e
    WHERE j.position >= ${from} AND ${condition}
    ORDER BY j.position LIMIT 1`);
  return oldest;
}

export const oldestVisible = (sql) => findOldest(sql, isVisible);

/**
 * Returns a function that measures by how many seconds the oldest event exceeds `age`: the oldest that readers can see, and the oldest
 * whose row has not been swept. Each search resumes where the previous one ended.
 */
export function overdueMeter(sql, age) {
  let visible;
  let stored;
  return async () => {
    visible = await findOldest(sql, isVisible, visible?.position);
    stored = await findOldest(sql, "true", stored?.position);
    return { visible: Math.max(0, visible.age - age), stored: Math.max(0, stored.age - age) };
  };
}

/**
 * Moves the oldest visible events a day further into the past, so that they expire at each step's `rate` for `seconds` from its `offset`.
 * Returns the time of offset 0, in seconds since 1970. No rule may be in effect.
 */
export async function redate(sql, steps, seconds) {
  const oldest = await findOldest(sql, isVisible);
  const origin = Math.floor(Date.now() / 1000 - oldest.age) - 86_400;
  let last = oldest.position - 1;
  for (const { rate, offset } of steps) {
    last = await sql.value(`
      WITH chosen AS (
        SELECT position, stream_id, through, ${(origin + offset) * 1000} + (row_number() OVER (ORDER BY position) - 1) * 1000 / ${rate} AS ms
        FROM streamld.journal AS j WHERE position > ${last} AND ${isVisible} ORDER BY position LIMIT ${rate * seconds}
      ), moved AS (
        UPDATE streamld.event AS e SET created_at = c.ms / 1000, millisecond = c.ms % 1000
        FROM chosen AS c WHERE (e.stream_id, e.sequence) = (c.stream_id, c.through)
      )
      SELECT max(position) FROM chosen`);
  }
  await settle(sql);
  return origin;
}
