// Compares what publishers and subscribers were told with the final database. The history of a run has these fields:
//
//   isSynchronous     whether commits waited for a standby
//   failovers         [{killedAt, promotedAt, holdsReplication}]
//   stored            Map from stream to its events in the final database, each {sequence, id, createdAtMs}
//   acknowledgements  [{id, stream, sequence, at}]
//   subscribers       [{name, streams, segments}]
//
// A segment is what a subscriber received between two gaps: `events` has the form of `stored`, `after` is the cursor at which
// it began, and `gap` is the {reason, at} that ended it.

/** Returns the violations, and for each failover the number of lost acknowledged events, lost deliveries and gaps. */
export function check(history) {
  const violations = [];
  const outcomes = history.failovers.map(() => ({ lostEvents: 0, lostDeliveries: 0, gaps: 0, damagedStreams: new Set() }));
  const context = { ...history, outcomes, report: (text) => violations.push(text) };
  checkDatabase(context);
  checkAcknowledgements(context);
  for (const subscriber of history.subscribers) {
    const own = { ...context, report: (text) => violations.push(`${subscriber.name}: ${text}`) };
    for (const stream of subscriber.streams) checkDeliveries(own, subscriber.segments, stream);
    checkGaps(own, subscriber);
  }
  return { violations, outcomes };
}

/** The outcome of the failover that replaced the server which was the primary at `time`. */
const outcomeAfter = ({ failovers, outcomes }, time) => outcomes[failovers.findIndex(({ promotedAt }) => time < promotedAt)];

function checkDatabase({ stored, report }) {
  const ids = new Set();
  for (const [stream, events] of stored) {
    if (events.some(({ sequence }, index) => sequence !== index + 1)) report(`${stream} has a hole in the database`);
    for (const { id } of events) {
      if (ids.has(id)) report(`publish ${id} is stored twice`);
      ids.add(id);
    }
  }
}

function checkAcknowledgements(context) {
  const { acknowledgements, stored, isSynchronous, failovers, outcomes, report } = context;
  for (const { id, stream, sequence, at } of acknowledgements) {
    if (stored.get(stream)[sequence - 1]?.id === id) continue;
    const outcome = outcomeAfter(context, at);
    if (isSynchronous || !outcome) report(`the acknowledged event ${stream}/${sequence} was lost`);
    if (!outcome) continue;
    outcome.lostEvents += 1;
    outcome.damagedStreams.add(stream);
  }
  for (const [index, { holdsReplication }] of failovers.entries()) {
    if (!isSynchronous && holdsReplication && outcomes[index].lostEvents === 0) report(`failover ${index + 1} did not cause the intended loss`);
  }
}

/** A segment must consist of consecutive stored events, followed by events that a single failover lost. */
function checkDeliveries(context, segments, stream) {
  const { report } = context;
  const stored = context.stored.get(stream);
  let receivedThrough = 0;
  for (const { after, events, gap } of segments) {
    let cursor = after;
    let loss = null;
    for (const { sequence, id, createdAtMs } of events.get(stream)) {
      if (sequence !== cursor + 1) return report(`received ${stream}/${sequence} after ${cursor}`);
      cursor = sequence;
      if (loss && loss !== outcomeAfter(context, createdAtMs)) return report(`received ${stream}/${sequence} after a lost event, without a gap`);
      // The timestamp distinguishes a lost event from its retry, which can get the same sequence number.
      const final = stored[sequence - 1];
      if (final?.id === id && final.createdAtMs === createdAtMs) {
        if (sequence === receivedThrough + 1) receivedThrough = sequence;
        continue;
      }
      loss = outcomeAfter(context, createdAtMs);
      if (!loss || !gap) return report(`received ${stream}/${sequence}, which was lost, and no gap`);
      loss.lostDeliveries += 1;
    }
  }
  if (receivedThrough < stored.length) report(`never received ${stream}/${receivedThrough + 1}`);
}

/** Gaps are counted per failover, so that a later gap cannot cover up an earlier silent loss. */
function checkGaps({ failovers, outcomes, isSynchronous, report }, { segments, streams }) {
  const signalled = new Set();
  for (const { gap } of segments.filter((segment) => segment.gap)) {
    const index = failovers.findLastIndex(({ killedAt }) => killedAt <= gap.at);
    if (isSynchronous || index < 0 || signalled.has(index)) report(`received a false gap (${gap.reason}) after failover ${index + 1}`);
    signalled.add(index);
    if (index >= 0) outcomes[index].gaps += 1;
  }
  for (const [index, { damagedStreams }] of outcomes.entries()) {
    const isAffected = streams.some((stream) => damagedStreams.has(stream));
    if (isAffected && !signalled.has(index)) report(`was not told of the loss in failover ${index + 1}`);
  }
}
