// The steps of an operator, and the reads that compare the stored state with the model.
import { query } from '../queen.mjs';
import { HOUR } from './options.mjs';
import { popPartition } from './steps_deliver.mjs';
import { GROUPS } from './tenant.mjs';

const WHY_STATES = { leased: 'leased', retry_pause: 'paused', lease_expired: 'ready', retrying: 'ready', waiting: 'ready' };

const messagePath = (t, log, id) => `/messages/${t.partitionIds.get(log)}/${encodeURIComponent(id)}`;
const letterText = ({ cursor, message, body }) => `${cursor.name} ${message.id} ${body}`;
const listedText = ({ consumerGroup, partition, transactionId, data }) => `${consumerGroup}/${partition} ${transactionId} ${data}`;

async function fetchFrom(t, log, offset) {
    return (await t.call('POST', '/fetch', { entries: [{ queue: t.queue, partition: log.name, offset }] })).entries[0];
}

/* To the first message that is younger than `hours`; 0 is the end. */
export async function seek(t, cursor = t.random.pick(t.model.cursors), hours = t.random.pick([0, 2, 30, 200])) {
    const { group, log } = cursor;
    const { success } = await t.call('POST', `/consumer-groups/${group}/queues/${t.queue}/partitions/${log.name}/seek`,
        hours === 0 ? { toEnd: true } : { timestamp: new Date(Date.now() - (hours - 0.5) * HOUR * 1000) });
    cursor.moveTo(log.messages.slice(log.start).find(({ offset }) => log.age(offset) < hours * HOUR)?.offset ?? log.end);
    t.expect(`seek ${cursor.name} to ${hours} h ago, offset ${cursor.next}`, success, true);
}

export async function clear(t) {
    const log = t.random.pick([...t.model.logs, undefined]);
    const { cleared } = await t.call('DELETE', `/queues/${t.queue}/clear${query({ partition: log?.name })}`);
    t.expect(`clear ${log?.name ?? 'all'}`, cleared, t.model.clear(log ? [log] : t.model.logs));
}

export async function lookUp(t) {
    const log = t.random.pick(t.model.logs);
    const message = t.random.pick(log.messages.slice(log.start).filter(({ id }) => log.copies(id).length === 1));
    if (!message) return false;
    const { status, json } = await t.request('GET', messagePath(t, log, message.id));
    t.expect(`look up ${log.name} ${message.id}`, [status, json.data], [200, message.body]);
}

export async function deadLetterHead(t) {
    const cursor = t.random.pick(t.model.cursors.filter(({ head, log }) => head < log.end));
    if (!cursor) return false;
    const { id } = cursor.log.messages[cursor.head];
    const { status } = await t.request('POST', `${messagePath(t, cursor.log, id)}/dlq`, { consumerGroup: cursor.group });
    t.expect(`dead-letter the head ${id} of ${cursor.name}`, status, cursor.liveLease ? 409 : 200);
    if (!cursor.liveLease) cursor.deadLetterHead();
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
    const { replayed, remaining } = await t.call('POST', '/dlq/replay', { queue: t.queue, consumerGroup });
    t.expect(`replay for ${consumerGroup ?? 'all groups'}`, [replayed, remaining], [letters.length, 0]);
    await expectCopies(t, letters);
}

/* Sent twice. A listing has no offsets, so this skips dead letters that look alike. */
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

export async function inspect(t) {
    const { logs, cursors, counter } = t.model;
    for (const log of logs) {
        const { logStartOffset, highWatermark } = await fetchFrom(t, log, log.end);
        t.expect(`bounds of ${log.name}`, [logStartOffset, highWatermark], [log.start, log.end]);
    }
    const { partitions } = await t.call('GET', `/resources/queues/${t.queue}/why`);
    t.expect('backlogs', partitions.map((p) => `${p.consumerGroup}/${p.partition}@${p.head.offset} ${WHY_STATES[p.state]}`).sort(),
        cursors.filter(({ head, log }) => head < log.end).map(({ name, head, state }) => `${name}@${head} ${state}`).sort());
    await expectDeadLetters(t);
    const { results } = await t.call('POST', '/kv', { operations: [{ op: 'get', ns: t.namespace, key: 'counter' }] });
    t.expect('counter', results[0].value ?? 0, counter);
}

export async function readEverything(t) {
    await inspect(t);
    for (const cursor of t.model.cursors) {
        await seek(t, cursor, t.walk.hours + 1);
        await popPartition(t, cursor, { batch: 10000 });
    }
}
