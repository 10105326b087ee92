// The steps of producers and consumers. Each takes a Tenant, and returns false if it had nothing to do.
import { sleep, until } from '../../wait.mjs';
import { Unspecified } from '../ack.mjs';
import { FALLBACK_POLL_MS, HOUR } from '../options.mjs';
import { popTarget, pushItem, queuePath, receive } from '../steps_deliver.mjs';
import { GROUPS } from '../tenant.mjs';
import { JobCursor } from './job_cursor.mjs';
import { followReleases } from './releases.mjs';
import { someMessage } from './steps_produce.mjs';

const STATUSES = ['completed', 'completed', 'completed', 'failed', 'failed', 'failed', 'failed', 'retry', 'dlq'];
const MOST_OVERTAKEN = 6; // pops before a ready partition is served: each of the two others, in the order of each host and of the database
const POLL = { wait: true, timeout: 20000 };
const RECENT = 10; // deliveries that a slow client may come back to

export const isJobId = (partitionId) => partitionId[14] === '8';
const messageText = ({ offset, id, body, attempt, error }) => `@${offset} ${id} ${body} #${attempt} ${error ?? ''}`;
const resultText = (result) => [result.error?.split(':')[0], ...['success', 'dlq', 'noop'].filter((flag) => result[flag])].filter(Boolean).join(' ');
const ackText = ({ cursor, lease }, marks) => `${cursor.name} L${lease?.grantedAt} [${marks.map((m) => `${m.id}:${m.status}${m.delaySeconds ? ' later' : ''}${m.unstarted ? ' unstarted' : ''}`)}]`;

export const listLetters = async (t) => (await t.call('GET', `/dlq?queue=${t.queue}&limit=1000`)).messages;

/* Any pop may file a row that has used up maxDeliveries. */
async function followFilings(t, cursors) {
    if (cursors.every(({ rows }) => rows.exhausted.length === 0)) return;
    const listed = await listLetters(t);
    for (const cursor of cursors) {
        for (const row of cursor.rows.exhausted) {
            const known = t.model.deadLetters.letters.filter((letter) => letter.cursor === cursor && letter.body === row.body);
            const standing = known.filter(({ rewound }) => !rewound); // a rewound letter is replaced, and only the list of dead jobs omits it
            const found = standing.length === known.length ? listed.filter(({ consumerGroup }) => consumerGroup === cursor.group)
                : (await t.call('GET', `/jobs/${t.queue}?state=dead&consumerGroup=${cursor.group}&limit=1000`)).jobs;
            if (found.filter(({ data }) => data === row.body).length === standing.length) continue;
            cursor.rows.record(row);
            cursor.rows.bury(row);
            t.model.saw('maxDeliveries: row given up');
        }
    }
}

/* The server chooses among the partitions, and among rows that fell due together. The model says what that choice must deliver.
 * wake: makes the pop a poll, and runs while that waits. */
export async function pop(t, group = t.random.pick(GROUPS), partition = t.random.pick([undefined, undefined, 'Default', 'named']), wake = null) {
    const { model, random } = t;
    const cursors = model.cursorsOf(group).filter(({ log }) => log.name === (partition ?? log.name));
    const autopilot = !wake && cursors.every((cursor) => cursor instanceof JobCursor || !cursor.isClaimable) && random.chance(0.2);
    const size = autopilot ? undefined : random.pick([1, 1, 3, 8]), autoAck = random.chance(0.05) || undefined;
    const path = queuePath(t) + (partition ? `/partition/${partition}` : '');
    const target = popTarget(path, group, { subscriptionMode: 'all', batch: size, partitions: size, autopilot: autopilot || undefined, autoAck, ...(wake && POLL) });
    const [received] = await Promise.all([receive(t, target), wake?.()]);
    await followFilings(t, cursors);
    // A filing frees a place in its flow, and the pop's next statement can already find the job that takes it.
    if (model.keys.inState('held').some(({ id }) => received.some(({ transactionId }) => transactionId === id))) await followReleases(t);
    const claimable = cursors.filter((cursor) => cursor.isClaimable);
    if (claimable.length === 0) for (const m of received) t.note(`received ${m.partition} @${m.offset} ${m.transactionId} ${m.data} #${m.deliveryAttempt}`);
    t.expect(`${target} with ${claimable.map(({ name }) => name)} claimable`, received.length > 0, claimable.length > 0);
    if (cursors[0].flow.hold && cursors.some(({ hasWork }) => hasWork)) model.saw(`pop held: ${cursors[0].flow.hold}`);
    if (cursors.some(({ log }) => model.isDelayed(log, log.end - 1))) model.saw('pop: a job is delayed');

    const lease = { ...model.newLease(), id: received[0]?.leaseId, size, autoAck, seconds: cursors[0].flow.options.leaseTime };
    for (const cursor of cursors) {
        const own = received.filter((m) => m.partition === cursor.log.name && isJobId(m.partitionId) === cursor instanceof JobCursor);
        if (own.length > 0) expectDelivery(t, cursor, lease, own);
        cursor.overtaken = own.length === 0 && claimable.includes(cursor) ? (cursor.overtaken ?? 0) + 1 : 0;
        // A ready board learns of the model's hours, and of another host's changes, only after its fallback interval.
        if (cursor.overtaken === MOST_OVERTAKEN) await sleep(2 * FALLBACK_POLL_MS); // that interval
        if (cursor.overtaken > 2 * MOST_OVERTAKEN) t.expect(`pops that ${cursor.name} has waited for`, cursor.overtaken, 2 * MOST_OVERTAKEN);
    }
    return received.length > 0;
}

function expectDelivery(t, cursor, lease, received) {
    const [first] = received, copy = cursor.rows.all.get(first.offset);
    if (copy && first.replayOf) copy.id ??= first.transactionId;
    const messages = cursor.deliver(lease, first.offset, received.length);
    const isBatch = !(cursor instanceof JobCursor) && cursor.retry?.lease !== lease && !copy;
    t.expect(`${cursor.name}=L${lease.grantedAt}`,
        received.map((m) => messageText({ offset: m.offset, id: m.transactionId, body: m.data, attempt: m.deliveryAttempt, error: isBatch ? '' : m.lastError })),
        messages.map(messageText));
    if (cursor.group !== GROUPS[0]) t.model.saw('delivered: to the second group');
    if (cursor.log === t.model.named) t.model.saw('delivered: from a named partition');
    for (const [i, { partitionId, offset }] of received.entries()) {
        t.model.ledger.deliver(cursor, offset);
        const key = `${t.model.logs.indexOf(cursor.log)} ${cursor instanceof JobCursor ? messages[i].offset : ''}`;
        if (partitionId !== (t.partitionIds.get(key) ?? partitionId)) t.expect(`partitionId of ${key}`, partitionId, t.partitionIds.get(key));
        t.partitionIds.set(key, messages[i].partitionId = partitionId);
    }
    if (!lease.autoAck) t.deliveries.push({ cursor, lease, messages, isBatch });
}

/* The messages of a delivery that its lease still holds. */
function held({ cursor, lease, messages, isBatch }) {
    if (cursor instanceof JobCursor) return messages.filter(({ offset }) => cursor.rows.heldBy(lease).some((row) => row.offset === offset));
    return cursor.liveLease === lease ? messages.filter(({ offset }) => !isBatch || offset >= cursor.next) : [];
}

export const liveDeliveries = (t) => t.deliveries.filter((delivery) => held(delivery).length > 0);

/* The other model knows neither the error nor the delay of a nack that stays in order. */
function someMarks({ random, model }, { isBatch, cursor }, messages) {
    const always = random.pick(messages), staysInOrder = isBatch && cursor.flow.options.retryMode !== 'later';
    const marks = messages.filter((message) => message === always || random.chance(0.6)).map(({ offset, id, partitionId }) => {
        const status = random.pick(STATUSES);
        const delaySeconds = !staysInOrder && ['failed', 'retry'].includes(status) && random.chance(0.25) ? 1.5 * HOUR : undefined;
        const result = cursor instanceof JobCursor && status === 'completed' && offset % 3 === 0 ? model.nextEvent() : undefined;
        const unstarted = status === 'retry' && offset % 3 !== 2;
        return { offset, id, partitionId, status, delaySeconds, result, unstarted, error: !staysInOrder && status === 'failed' ? `e${model.nextEvent()}` : undefined };
    });
    const firstNack = marks.find(({ status }) => status !== 'completed'); // a plain retry stays in order in any mode
    if (isBatch && firstNack?.status === 'retry' && !firstNack.delaySeconds) for (const mark of marks) mark.error = undefined;
    return random.chance(0.5) ? marks.reverse() : marks;
}

const ackItems = ({ cursor, lease }, marks) => marks.map(({ id, partitionId, status, error, delaySeconds, result, unstarted }) => (
    { transactionId: id, partitionId, leaseId: lease?.id, consumerGroup: cursor.group, status, error, delaySeconds, result, unstarted }));

function sendAcks(t, delivery, marks, host) {
    const body = { consumerGroup: delivery.cursor.group, acknowledgments: ackItems(delivery, marks) };
    return t.request('POST', '/ack/batch', body, host);
}

/* Jobs may be acked in parallel, on both hosts. A result that the model leaves open is null. */
async function expectAcks(t, delivery, marks) {
    const { cursor, lease } = delivery;
    const expected = cursor.ack(lease, marks);
    const calls = cursor instanceof JobCursor && t.random.chance(0.5) ? marks.map((mark) => [mark]) : [marks];
    const answers = await Promise.all(calls.map((some, i) => sendAcks(t, delivery, some, (t.walk.host + i) % t.walk.hosts.length)));
    const results = answers.flatMap(({ json }) => json).map(resultText);
    t.expect(`ack ${ackText(delivery, marks)}`, results, expected.map((result, i) => (result ? resultText(result) : results[i])));
    if (cursor instanceof JobCursor) for (const text of results) t.model.saw(`job ack: ${text}`);
}

export function ack(t, delivery = t.random.pick(liveDeliveries(t))) {
    return delivery !== undefined && expectAcks(t, delivery, someMarks(t, delivery, held(delivery)));
}

/* Of any message of a recent lease. An ordered cursor answers a repeat as the other model knows, but must not change. */
export async function lateAck(t) {
    const delivery = t.random.pick(t.deliveries.slice(-RECENT));
    const stored = delivery?.messages.filter(({ offset }) => offset >= delivery.cursor.log.start) ?? [];
    if (stored.length === 0 || delivery.cursor.liveLease === delivery.lease) return false;
    const marks = someMarks(t, delivery, stored);
    if (delivery.cursor instanceof JobCursor) {
        if (marks.some((mark) => delivery.cursor.rows.mayOverlookId(mark))) throw new Unspecified('the id of a replay for an old original');
        // Without a lease id, an ack completes a job ahead of the cursor. The model lacks that state, which jobs/states.test.mjs covers.
        const isAhead = marks.some(({ offset }) => offset >= delivery.cursor.next && !delivery.cursor.rows.all.has(offset));
        return expectAcks(t, { ...delivery, lease: t.random.chance(0.8) || isAhead ? delivery.lease : null }, marks);
    }
    t.expect(`late ack ${ackText(delivery, marks)}`, (await sendAcks(t, delivery, marks)).status, 200);
}

/* An ack that a kill may interrupt, repeated until it is answered. */
export async function ackUntilAnswered(t) {
    const delivery = t.random.pick(liveDeliveries(t).filter(({ cursor, messages }) => messages[0].offset >= cursor.log.start));
    if (!delivery) return;
    const marks = someMarks(t, delivery, held(delivery));
    delivery.cursor.ack(delivery.lease, marks);
    await until(async () => (await sendAcks(t, delivery, marks)).status === 200, 'the ack is answered');
    t.history.push(`during a kill: ack ${ackText(delivery, marks)}`);
    t.model.saw('kill: during an ack');
}

/* The lease is named on the acks, or in requiredLeases. */
async function sendTransaction(t, delivery, marks, commits) {
    if (marks.length === 0 && t.model.options.maxSize) return false; // only an ack exempts it from the limit
    const step = someMessage(t), required = marks.length === 0 || t.random.chance(0.5);
    const acks = ackItems({ ...delivery, lease: required ? null : delivery.lease }, marks).map((item) => ({ type: 'ack', ...item }));
    const { success, reason } = await t.call('POST', '/transaction',
        { operations: [...acks, { type: 'push', ...pushItem(t, step) }], requiredLeases: required ? [delivery.lease.id] : [] });
    t.expect(`transaction ${ackText(delivery, marks)}${required ? ' required' : ''}, push ${step.id}`, success ? 'committed' : reason, commits ? 'committed' : 'rejected_ack');
    if (commits) t.model.push([step]);
    t.model.saw(`transaction ${marks.length > 0 ? 'with' : 'without'} acks: ${commits ? 'committed' : 'rejected'}`);
}

export function transaction(t) {
    const delivery = t.random.pick(liveDeliveries(t).filter(({ cursor, lease, isBatch }) => isBatch || cursor.rows.heldBy(lease).length > 0));
    if (!delivery) return false;
    const marks = someMarks(t, delivery, held(delivery));
    if (delivery.isBatch) return sendTransaction(t, delivery, marks, delivery.cursor.ackWithResult(delivery.lease, marks));
    delivery.cursor.ack(delivery.lease, marks);
    return sendTransaction(t, delivery, marks, true);
}

/* A step of a job or retry that was acked before, or whose lease is lost, commits nothing. */
export function lateTransaction(t) {
    const delivery = t.random.pick(t.deliveries.slice(-RECENT).filter(({ isBatch }) => !isBatch));
    if (!delivery) return false;
    if (t.random.chance(0.3)) return sendTransaction(t, delivery, [], held(delivery).length > 0);
    const marks = someMarks(t, delivery, delivery.messages);
    return marks.some(({ offset }) => !held(delivery).some((message) => message.offset === offset)) && sendTransaction(t, delivery, marks, false);
}

/* Just after a recent delivery. Which of the two partitions Default means is left to jobs/states.test.mjs. */
export async function position(t) {
    const { model, random } = t;
    const delivery = random.pick(t.deliveries.filter(({ cursor }) => cursor.log !== model.ordered).slice(-RECENT));
    if (!delivery) return false;
    const { cursor } = delivery, offset = random.pick(delivery.messages).offset + 1, isJob = cursor instanceof JobCursor;
    if (offset <= cursor.log.start || (isJob && model.options.leaseScope !== 'message')) return false;
    const own = isJob && random.chance(0.5) ? random.pick([delivery, ...liveDeliveries(t).filter((other) => other.cursor === cursor).slice(-2)]) : null;
    const commits = !own || held(own).length > 0, metadata = `p${model.nextEvent()}`;
    if (commits) model.position(cursor, offset, own?.lease);
    const { success } = await t.call('POST', '/transaction', {
        positions: [{ queue: t.queue, consumerGroup: cursor.group, partition: cursor.log.name, offset, metadata }], requiredLeases: own ? [own.lease.id] : [],
    });
    const { partitions } = (await t.call('GET', `/consumer-groups/${cursor.group}`))[t.queue];
    t.expect(`position ${cursor.name} ${offset}${own ? ` under L${own.lease.grantedAt}` : ''}: committed, metadata kept`,
        [success, partitions.some((partition) => partition.metadata === metadata)], [commits, commits]);
}

export async function extend(t, { lease } = t.random.pick(t.deliveries.slice(-RECENT)) ?? {}, hours = t.random.pick([0.5, 2.5, 30.5])) {
    if (!lease) return false;
    const { renewed } = await t.call('POST', `/lease/${lease.id}/extend`, { seconds: hours * HOUR });
    t.expect(`extend L${lease.grantedAt} by ${hours} h`, renewed, t.model.cursors.reduce((sum, cursor) => sum + cursor.extend(lease, hours * HOUR), 0));
    t.model.saw(`extend: ${renewed > 0 ? 'renewed' : 'too late'}`);
}

export async function completeAll(t, deliveries) {
    for (const delivery of deliveries) await expectAcks(t, delivery, held(delivery).map(({ offset, id, partitionId }) => ({ offset, id, partitionId, status: 'completed' })));
}
