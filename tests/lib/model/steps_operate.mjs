// The steps of an operator, and the reads that compare the stored state with the model.
import { query } from '../queen.mjs';
import { countSeek } from './cursor.mjs';
import { expectOneState } from './one_state.mjs';
import { HOUR } from './options.mjs';
import { popPartition } from './steps_deliver.mjs';
import { GROUPS } from './tenant.mjs';

const DIAGNOSES = ['crash_loop', 'duplicate_step'];
const READY_STATES = ['lease_expired', 'retrying', 'waiting', ...DIAGNOSES];

/* Until a pop has told a filtered group's partitionId, the queue's stands for it. */
export const messagePath = (t, log, id) => `/messages/${t.partitionIds.get(log) ?? t.partitionIds.get(log.source)}/${encodeURIComponent(id)}`;
const letterText = ({ cursor, message, body }) => `${cursor.name}@${message.offset} ${message.id} ${body ?? 'expired'}`;
const listedText = ({ consumerGroup, partition, offset, transactionId, data, payloadExpired }) => (
    `${consumerGroup}/${partition}@${offset} ${transactionId} ${payloadExpired ? 'expired' : data}`);

export async function fetchFrom(t, log, offset) {
    return (await t.call('POST', '/fetch', { entries: [{ queue: t.queue, partition: log.name, offset }] })).entries[0];
}

const membersLike = (expected, answer) => Object.fromEntries(Object.keys(expected).map((name) => [name, answer[name]]));

/* Compares the members that the model knows, which include the counts of an action that moves cursors. */
export function expectCounts(t, action, detail, answer, expected) {
    t.expect(`${action} ${detail}`, membersLike(expected, answer), expected);
    for (const name of ['skipped', 'redelivered']) if (expected[name] > 0) t.model.saw(`${action}: ${name}`);
}

/* To the first message that is younger than `hours`; 0 is the end. Several cursors are all those of a group. */
export async function seekCursors(t, cursors, hours = t.random.pick([0, 2, 30, 200])) {
    const [first] = cursors;
    const path = `/consumer-groups/${first.group}/queues/${t.queue}${cursors.length === 1 ? `/partitions/${first.log.name}` : ''}/seek`;
    const target = hours === 0 ? { toEnd: true } : { timestamp: new Date(Date.now() - (hours - 0.5) * HOUR * 1000) };
    const offsetOf = ({ log }) => log.messages.slice(log.start).find(({ offset }) => log.age(offset) < hours * HOUR)?.offset ?? log.end;
    const detail = `${cursors.map((cursor) => `${cursor.name}@${cursor.log.toQueue(offsetOf(cursor))}`)}, ${hours} h ago`;
    const expected = { success: true, ...countSeek(cursors, offsetOf) };
    if (t.random.chance(0.3)) expectCounts(t, 'dry seek', detail, await t.call('POST', path, { ...target, dryRun: true }), expected);
    expectCounts(t, 'seek', detail, await t.call('POST', `${path}?counts=true`, target), expected);
    for (const cursor of cursors) cursor.moveTo(offsetOf(cursor));
}

export const seek = (t) => seekCursors(t, t.random.chance(0.2) ? t.model.cursorsOf(t.random.pick(GROUPS)) : [t.random.pick(t.model.cursors)]);

export async function clear(t) {
    const log = t.random.pick([...t.model.logs, undefined]);
    const expected = t.model.clear(log ? [log] : t.model.logs);
    expectCounts(t, 'clear', log?.name ?? 'all', await t.call('DELETE', `/queues/${t.queue}/clear${query({ partition: log?.name, counts: true })}`), expected);
}

export async function deleteGroup(t, flow) {
    const { groups } = await t.call('GET', `/resources/queues/${t.queue}/why`);
    const { skippedIfRemoved: skipped, redeliveredIfRemoved: redelivered } = groups.find(({ name }) => name === flow.group);
    const expected = t.model.removeGroup(flow);
    t.expect(`if ${flow.group} were removed`, membersLike(expected, { skipped, redelivered }), expected);
    expectCounts(t, 'remove group', flow.group, await t.call('DELETE', `/consumer-groups/${flow.group}/queues/${t.queue}?counts=true`), expected);
}

/* The group's consumers keep running, and their next pop registers it again. */
export async function removeGroup(t) {
    const flow = t.random.pick(t.model.flows);
    await deleteGroup(t, flow);
    await popPartition(t, t.random.pick(t.model.cursorsOf(flow.group)));
}

/* The lease expires in this partition, and stays live in its others. */
export async function endLease(t) {
    const cursor = t.random.pick(t.model.cursors.filter(({ liveLease }) => liveLease || t.random.chance(0.1)));
    if (!cursor) return false;
    const dryRun = t.random.chance(0.2);
    const answer = await t.call('POST', `/consumer-groups/${cursor.group}/queues/${t.queue}/partitions/${cursor.log.name}/end-lease`, { dryRun });
    expectCounts(t, dryRun ? 'dry end-lease' : 'end-lease', cursor.name, answer, { ended: cursor.liveLease !== null, skipped: 0, redelivered: cursor.leasedCount });
    if (!cursor.liveLease) t.model.saw('end-lease: no live lease');
    else if (!dryRun) cursor.setExpiry(t.model.now);
}

export async function lookUp(t) {
    const log = t.random.pick(t.model.logs);
    const message = t.random.pick(log.messages.slice(log.start).filter(({ id }) => log.copies(id).length === 1));
    if (!message) return false;
    const { status, json } = await t.request('GET', messagePath(t, log, message.id));
    t.expect(`look up ${log.name} ${message.id}`, [status, json.data], [200, message.body]);
}

export async function deadLetterHead(t) {
    const cursor = t.random.pick(t.model.cursors.filter(({ head, log, liveLease }) => head < log.end && (liveLease || t.random.chance(0.5))));
    if (!cursor) return false;
    const { id } = cursor.log.messages[cursor.head];
    const endLease = t.random.chance(0.6) || undefined;
    const leaseEnded = cursor.liveLease !== null;
    const { status, json } = await t.request('POST', `${messagePath(t, cursor.log, id)}/dlq?counts=true`, { consumerGroup: cursor.group, endLease });
    const expected = leaseEnded && !endLease ? { status: 409 } : { status: 200, leaseEnded, skipped: 1, redelivered: Math.max(cursor.leasedCount - 1, 0) };
    expectCounts(t, 'dead letter by request', `${id} of ${cursor.name}${endLease ? ' with endLease' : ''}`, { ...json, status }, expected);
    if (expected.status === 200) cursor.deadLetterHead();
    else t.model.saw('dead letter by request: refused');
}

async function expectCopies(t, letters) {
    for (const log of t.model.logs) {
        const { records } = await fetchFrom(t, log, log.end);
        const copies = t.model.deadLetters.replay(log, letters);
        t.expect(`copies in ${log.name}`, records.map(({ payload, replayOf }) => `${replayOf?.transactionId} ${payload}`),
            copies.map(({ original, body }) => `${original.id} ${body}`));
        copies.forEach((copy, i) => Object.assign(copy, { id: records[i].transactionId }));
    }
}

export async function replayMany(t) {
    const consumerGroup = t.random.pick([...GROUPS, undefined]);
    const letters = t.model.deadLetters.letters.filter(({ cursor, body }) => body && cursor.group === (consumerGroup ?? cursor.group));
    if (letters.length === 0) return false;
    const { replayed, remaining } = await t.call('POST', '/dlq/replay', { queue: t.queue, consumerGroup, onlyFailedGroup: false });
    t.expect(`replay for ${consumerGroup ?? 'all groups'}`, [replayed, remaining], [letters.length, 0]);
    await expectCopies(t, letters);
}

/* Sent twice. This skips dead letters that look alike in a listing. */
export async function replayOne(t) {
    const { letters } = t.model.deadLetters;
    const letter = t.random.pick(letters);
    if (!letter || letters.some((other) => other !== letter && letterText(other) === letterText(letter))) return false;
    const { id } = (await expectDeadLetters(t)).find((listed) => listedText(listed) === letterText(letter));
    for (const status of letter.body ? [200, 404] : [409]) {
        t.expect(`replay ${letterText(letter)}`, (await t.request('POST', `/dlq/${id}/replay`, {})).status, status);
    }
    await expectCopies(t, [letter]);
}

async function expectDeadLetters(t) {
    const { messages } = await t.call('GET', `/dlq${query({ queue: t.queue, limit: 1000 })}`);
    t.expect('dead letters', messages.map(listedText).sort(), t.model.deadLetters.letters.map(letterText).sort());
    return messages;
}

/* The model does not predict the DIAGNOSES, which outrank a limit after an expired lease. */
function stateOf(t, { consumerGroup, partition, state, leasedUntil }) {
    if (leasedUntil) return 'leased';
    const { batch, heldState } = t.model.cursorsOf(consumerGroup).find(({ log }) => log.name === partition);
    if (DIAGNOSES.includes(state) && batch && ['max_concurrency', 'rate_limit'].includes(heldState)) return heldState;
    return READY_STATES.includes(state) ? 'ready' : state;
}

export async function expectBacklogs(t) {
    const { partitions } = await t.call('GET', `/resources/queues/${t.queue}/why`);
    const behind = t.model.cursors.filter(({ head, log }) => head < log.end);
    t.expect('backlogs', partitions.map((p) => `${p.consumerGroup}/${p.partition}@${p.head.offset}+${p.pending} ${stateOf(t, p)}`).sort(),
        behind.map((cursor) => `${cursor.name}@${cursor.log.toQueue(cursor.head)}+${t.model.pendingOf(cursor)} ${cursor.heldState}`).sort());
    for (const { heldState } of behind) t.model.saw(`why: ${heldState}`);
}

export async function expectLosses(t) {
    const groups = await t.call('GET', `/consumer-groups${query({ queue: t.queue })}`);
    const listed = ({ group }) => groups.find(({ name }) => name === group)?.expiredUnread ?? 0;
    t.expect('expired unread', t.model.flows.map(listed), t.model.flows.map(({ expiredUnread }) => expiredUnread));
}

/* The sizes follow the step's number, so that this draws nothing from the walk's random sequence. */
async function expectPages(t, log) {
    const count = 1 + t.walk.steps % 7, offset = log.start + t.walk.steps % (log.end - log.start + 1);
    const pages = [[{ offset, limit: count }, offset], [{ last: count }, Math.max(log.end - count, log.start)]];
    const { entries } = await t.call('POST', '/fetch', { entries: pages.map(([fields]) => ({ queue: t.queue, partition: log.name, ...fields })) });
    pages.forEach(([fields, from], i) => {
        const { records, nextOffset, hasMore } = entries[i], end = Math.min(from + count, log.end);
        t.expect(`page ${JSON.stringify(fields)} of ${log.name}`, [records.map(({ transactionId }) => transactionId), nextOffset, hasMore],
            [log.messages.slice(from, end).map(({ id }) => id), end, end < log.end]);
    });
}

export async function inspect(t) {
    const { logs, counter } = t.model;
    for (const log of logs) {
        const { logStartOffset, highWatermark } = await fetchFrom(t, log, log.end);
        t.expect(`bounds of ${log.name}`, [logStartOffset, highWatermark], [log.start, log.end]);
        await expectPages(t, log);
    }
    await expectBacklogs(t);
    await expectDeadLetters(t);
    await expectLosses(t);
    await expectOneState(t);
    const { results } = await t.call('POST', '/kv', { operations: [{ op: 'get', ns: t.namespace, key: 'counter' }] });
    t.expect('counter', results[0].value ?? 0, counter);
}

export async function readEverything(t) {
    await inspect(t);
    for (const cursor of t.model.cursors) {
        await seekCursors(t, [cursor], t.walk.hours + 1);
        await popPartition(t, cursor, { batch: 10000 });
    }
}
