// The steps of consumers that hold a batch, or believe that they do. Each asks the model before it sends anything.
import * as ackModel from './ack.mjs';
import { HOUR } from './options.mjs';
import { popPartition, pushItem, pushText, someMessages } from './steps_deliver.mjs';
import * as transactionModel from './transaction.mjs';

const STATUSES = ['completed', 'completed', 'completed', 'completed', 'failed', 'failed', 'failed', 'retry', 'dlq'];
const RECENT = 12; // deliveries and requests that a slow client may come back to

const isHeld = ({ cursor, lease }) => cursor.liveLease === lease;

/* Some consumers send the offsets of their messages. */
const markOf = ({ withOffsets }, { id, offset }, status = 'completed') => ({ id, status, ...(withOffsets && offset !== undefined && { at: offset }) });
const asConsumer = ({ random }, delivery) => ({ ...delivery, withOffsets: random.chance(0.4) });

/* Batches of one group, at most one for each partition. */
function someDeliveries(t, late) {
    const candidates = late ? t.deliveries.slice(-RECENT) : t.deliveries.filter(isHeld);
    const first = t.random.pick(candidates.filter((delivery) => isHeld(delivery) !== late));
    if (!first) return [];
    const others = candidates.filter(({ cursor, lease }) => (
        cursor.group === first.cursor.group && t.random.chance(late && lease !== first.lease ? 0.1 : 0.5)));
    return [...new Map([...others, first].map((delivery) => [delivery.cursor, delivery])).values()].map((delivery) => asConsumer(t, delivery));
}

function someMarks({ random }, delivery) {
    const { cursor, messages } = delivery;
    const completed = (message) => markOf(delivery, message);
    if (random.chance(0.3)) return messages.map(completed);
    const inTurn = messages.find(({ offset }) => offset >= cursor.next) ?? messages[0];
    if (random.chance(0.4)) return [markOf(delivery, inTurn, random.pick(STATUSES))];
    const always = random.pick(messages);
    const marks = messages.filter((message) => message === always || random.chance(0.4)).map((message) => markOf(delivery, message, random.pick(STATUSES)));
    if (random.chance(0.1)) marks.push(completed({ id: 'never-pushed' }));
    if (random.chance(0.1)) marks.push(completed(random.pick(cursor.log.messages.slice(-RECENT))));
    return random.chance(0.3) ? marks.reverse() : marks;
}

function someAcks(t, deliveries, withLeaseIds) {
    return deliveries.map((delivery) => ({ ...delivery, lease: withLeaseIds ? delivery.lease : null, marks: someMarks(t, delivery) }));
}

export function ackItems(t, { cursor, lease, marks }) {
    return marks.map(({ id, status, at }) => ({
        transactionId: id,
        offset: at === undefined ? undefined : cursor.log.toQueue(at),
        partitionId: t.partitionIds.get(cursor.log),
        leaseId: lease?.id,
        status,
    }));
}

function ackText({ cursor, lease, marks }) {
    return `ack ${cursor.name} ${lease ? `L${lease.grantedAt}` : 'without a lease id'} [${marks.map(({ id, status, at }) => `${id}${at === undefined ? '' : `@${cursor.log.toQueue(at)}`}:${status}`)}]`;
}

function resultText(result) {
    return [result.error?.split(':')[0], ...['success', 'leaseReleased', 'dlq', 'noop', 'redelivers'].filter((flag) => result[flag])].filter(Boolean).join(' ');
}

export function ack(t, late = false) {
    const acks = someAcks(t, someDeliveries(t, late), t.random.chance(late ? 0.5 : 0.85));
    return acks.length > 0 && sendAcks(t, acks);
}

/* Completes the next few messages of a batch one by one, and sends some of the acks twice. */
export async function ackInTurn(t) {
    const [delivery] = someDeliveries(t, false);
    if (!delivery) return false;
    const lease = t.random.chance(0.8) ? delivery.lease : null;
    for (const message of delivery.messages.filter(({ offset }) => offset >= delivery.cursor.next).slice(0, 1 + t.random.below(4))) {
        await sendAcks(t, [{ ...delivery, lease, marks: [markOf(delivery, message)] }]);
        if (t.random.chance(0.4)) await repeatLast(t);
    }
}

/* Prefers the partition with the most failures, so that pauses grow and retries run out. */
export async function failHead(t) {
    const [cursor] = t.model.cursors.filter(({ heldState }) => heldState === 'ready').sort((a, b) => b.failures.count - a.failures.count);
    if (!cursor) return false;
    await popPartition(t, cursor, {});
    if (!cursor.liveLease) return false;
    const delivery = t.deliveries.at(-1);
    await sendAcks(t, [{ ...delivery, marks: [{ id: delivery.messages[0].id, status: 'failed' }] }]);
}

/* Acks messages of a recent batch, whose lease is over, without its id. Most are nacks. */
export async function nackUnheld(t) {
    const delivery = t.random.pick(t.deliveries.slice(-RECENT).filter(({ cursor, messages }) => !cursor.liveLease && messages.at(-1).offset >= cursor.head));
    if (!delivery) return false;
    const consumer = asConsumer(t, delivery);
    for (const message of delivery.messages.filter(({ offset }) => offset >= delivery.cursor.head).slice(0, 2)) {
        const acks = [{ ...delivery, lease: null, marks: [markOf(consumer, message, t.random.pick(['failed', 'failed', 'retry', 'dlq', 'completed']))] }];
        await (t.random.chance(0.3) ? sendTransaction(t, { acks, requiredLeases: [] }) : sendAcks(t, acks));
    }
}

export function sendAcks(t, acks) {
    const consumerGroup = acks[0].cursor.group;
    const items = acks.flatMap((one) => ackItems(t, one));
    return t.sendRepeatable(async () => {
        for (const { host } of acks.filter((one) => one.lease && isHeld(one))) t.model.saw(`ack: on ${host === t.walk.host ? 'the same' : 'another'} host`);
        const expected = t.predict(() => acks.flatMap(({ cursor, lease, marks }) => ackModel.ack(cursor, lease, marks))).map(resultText);
        const results = items.length === 1
            ? await t.call('POST', '/ack', { consumerGroup, ...items[0] })
            : await t.call('POST', '/ack/batch', { consumerGroup, acknowledgments: items });
        t.expect(acks.map(ackText).join(', '), results.map(resultText), expected);
        for (const text of expected) t.model.saw(`ack: ${text}`);
    });
}

function sendTransaction(t, { acks = [], positions = [], requiredLeases }) {
    const pushes = someMessages(t, t.random.below(3));
    const increments = t.random.chance(0.4) || pushes.length + acks.length + positions.length === 0;
    const text = [pushText(pushes), ...acks.map(ackText), ...positions.map(({ cursor, offset }) => `position ${cursor.name} ${offset}`),
        ...(increments ? ['incr'] : []), `requiredLeases [${requiredLeases.map(({ grantedAt }) => `L${grantedAt}`)}]`].join(', ');
    return t.sendRepeatable(async () => {
        const expected = t.predict(() => transactionModel.transaction(t.model, { pushes, acks, positions, increments, requiredLeases }));
        const { success, reason, results } = await t.call('POST', '/transaction', {
            operations: [
                ...acks.flatMap((one) => ackItems(t, one).map((item) => ({ type: 'ack', consumerGroup: one.cursor.group, ...item }))),
                ...pushes.map((message) => ({ type: 'push', ...pushItem(t, message) })),
            ],
            positions: positions.map(({ cursor, offset }) => ({ queue: t.queue, consumerGroup: cursor.group, partition: cursor.log.name, offset })),
            kv: increments ? [{ op: 'incr', ns: t.namespace, key: 'counter', delta: 1, forever: true }] : undefined,
            requiredLeases: requiredLeases.map(({ id }) => id),
        });
        t.expect(`transaction ${text}`, success ? transactionModel.committedText(results) : reason, expected);
    });
}

/* The model of a filtered group's cursor cannot stand beyond the end, because a later push decides whether that skips a match. See positionAhead(). */
function somePosition({ random }, cursor) {
    const { log, head } = cursor;
    const offset = Math.min(Math.max(log.toQueue(head) + random.below(9) - 4, 0), log === log.source ? log.end + 1 : log.source.end);
    return { cursor, offset: random.chance(0.1) ? null : offset };
}

/* Clients name their leases on the acks, in requiredLeases, in both places or not at all. */
export function transaction(t, late = false) {
    const deliveries = someDeliveries(t, late);
    if (deliveries.length === 0) return false;
    return sendTransaction(t, {
        acks: t.random.chance(0.1) ? [] : someAcks(t, deliveries, t.random.chance(0.3)),
        positions: t.random.chance(0.05) ? [somePosition(t, t.random.pick(t.model.cursors))] : [],
        requiredLeases: deliveries.filter(() => t.random.chance(0.75)).map(({ lease }) => lease),
    });
}

/* One transaction for each of a few messages, as from handlers that run in parallel. Some come twice. */
export async function stepsInAnyOrder(t) {
    const [delivery] = someDeliveries(t, t.random.chance(0.2));
    if (!delivery) return false;
    for (let i = 0; i < 3; i++) {
        const marks = [markOf(delivery, t.random.pick(delivery.messages))];
        await sendTransaction(t, { acks: [{ ...delivery, lease: null, marks }], requiredLeases: [delivery.lease] });
    }
}

/* A plain ack of a later message overtakes the step of the first open one, which then comes twice. */
export async function overtakenStep(t) {
    const [delivery] = someDeliveries(t, false);
    const [first, ...later] = delivery?.messages.filter(({ offset }) => offset >= delivery.cursor.next) ?? [];
    if (later.length === 0) return false;
    await sendAcks(t, [{ ...delivery, marks: [markOf(delivery, t.random.pick(later), t.random.pick(STATUSES))] }]);
    await sendTransaction(t, { acks: [{ ...delivery, lease: null, marks: [markOf(delivery, first)] }], requiredLeases: [delivery.lease] });
    await repeatLast(t);
}

export function positions(t) {
    const deliveries = t.random.chance(0.7) ? someDeliveries(t, t.random.chance(0.5)) : [];
    const cursors = deliveries.length > 0 ? deliveries.map(({ cursor }) => cursor) : [t.random.pick(t.model.cursors)];
    return sendTransaction(t, { positions: cursors.map((cursor) => somePosition(t, cursor)), requiredLeases: deliveries.map(({ lease }) => lease) });
}

export const lateAck = (t) => ack(t, true);
export const lateTransaction = (t) => transaction(t, true);
export const repeatLast = (t) => t.sent.at(-1)();
export const repeatEarlier = (t) => t.random.pick(t.sent.slice(-RECENT))();

export async function extend(t) {
    const { lease } = t.random.pick(t.deliveries.slice(-RECENT));
    const hours = t.random.pick([1, 3, 200]);
    const { renewed } = await t.call('POST', `/lease/${lease.id}/extend`, { seconds: hours * HOUR });
    t.expect(`extend L${lease.grantedAt} by ${hours} h`, renewed, t.model.extend(lease, hours * HOUR));
}

/* A consumer sends its batch under the other tenant's name. Neither model changes. */
export async function wrongTenant(t) {
    const [delivery] = someDeliveries(t, false);
    if (!delivery) return false;
    const other = t.walk.tenants.find((tenant) => tenant !== t);
    const [one] = someAcks(t, [delivery], t.random.chance(0.5));
    const items = ackItems(t, one);
    const consumerGroup = one.cursor.group;
    const results = [
        ...await other.call('POST', '/ack/batch', { consumerGroup, acknowledgments: items }),
        await other.call('POST', '/transaction', { operations: items.map((item) => ({ type: 'ack', consumerGroup, ...item })) }),
        await other.call('POST', '/transaction', { operations: [{ type: 'push', ...pushItem(other, someMessages(other, 1)[0]) }], requiredLeases: [delivery.lease.id] }),
        await other.call('POST', `/lease/${delivery.lease.id}/extend`, { seconds: 200 * HOUR }),
    ];
    t.expect(`as the other tenant: ${ackText(one)}`, results.map(({ success }) => success), results.map(() => false));
}
