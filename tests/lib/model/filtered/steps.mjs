// The steps that the walks with a filtered group add. Most also act on the plain group, which shows that the model's rule is that of any group.
import * as ackModel from '../ack.mjs';
import { countSeek } from '../cursor.mjs';
import { claim, expectClaims, partitionPath, popPartition, popTarget, push, receive, someMessage } from '../steps_deliver.mjs';
import { deleteGroup, expectCounts, replayMany as replayToAll, seekCursors } from '../steps_operate.mjs';
import { SET_ASIDE_VARIANT } from '../steps_set_aside.mjs';
import { ackItems } from '../steps_settle.mjs';
import { WEIGHTS } from '../walk.mjs';
import { FILTERED, FilteredQueueModel } from './queue.mjs';
import { FilteredTenant } from './tenant.mjs';

const cursorPath = (t, { group, log }) => `/consumer-groups/${group}/queues/${t.queue}/partitions/${log.name}`;
const pushTo = (t, log, count) => push(t, Array.from({ length: count }, () => someMessage(t, log)));

/* One of the things that have a group, mostly of the filtered one. */
const prefer = (t, list, groupOf = ({ group }) => group) => t.random.pick(list.filter((one) => groupOf(one) === FILTERED || t.random.chance(0.25)));
const someCursor = (t) => prefer(t, t.model.cursors);
const someDelivery = (t, isFit) => prefer(t, t.deliveries.filter(isFit), ({ cursor }) => cursor.group);
const filteredLetters = (t) => t.model.deadLetters.letters.filter(({ cursor }) => cursor.group === FILTERED);

function saw(t, { group }, name) {
    if (group === FILTERED) t.model.saw(`filtered: ${name}`);
}

/* Any offset of the queue, and the match that the cursor then has next. */
function someTarget(t, { log }) {
    const offset = t.random.below(log.source.end + 1);
    return { offset, next: Math.max(log.fromQueue(offset), log.start) };
}

async function seekOffset(t) {
    const cursor = someCursor(t);
    if (t.random.chance(0.5)) await pushTo(t, cursor.log.source, 3);
    const { offset, next } = someTarget(t, cursor);
    const expected = { targetOffset: Math.max(offset, cursor.log.source.start), ...countSeek([cursor], () => next) };
    expectCounts(t, 'seek', `${cursor.name} to ${offset}`, await t.call('POST', `${cursorPath(t, cursor)}/seek?counts=true`, { offset }), expected);
    if (expected.targetOffset < cursor.log.toQueue(next)) saw(t, cursor, 'seek to a non-match');
    cursor.moveTo(next);
}

/* Positions among messages that the keeper may not have judged yet, and beyond the end. */
async function positionAhead(t) {
    const cursor = someCursor(t), { source } = cursor.log;
    for (const [name, direction] of [['just after a push', -1], ['beyond the end', 1]]) {
        await pushTo(t, source, 3);
        const offset = Math.max(source.end + direction * (1 + t.random.below(2)), 0);
        const positions = [{ queue: t.queue, consumerGroup: cursor.group, partition: source.name, offset }];
        t.expect(`position ${cursor.name} ${offset}`, (await t.call('POST', '/transaction', { positions })).success, true);
        while (source.end <= offset) await pushTo(t, source, 2);
        cursor.moveTo(cursor.log.fromQueue(offset));
        await popPartition(t, cursor);
        saw(t, cursor, `position ${name}`);
    }
}

/* Completes a batch, and asks for the next one, which may have been pushed just before. */
async function ackWithNext(t) {
    await popPartition(t, someCursor(t), {});
    const delivery = someDelivery(t, ({ cursor, lease }) => cursor.liveLease === lease);
    if (!delivery) return false;
    const { cursor, lease, messages } = delivery, parameters = { batch: 1 + t.random.below(4) };
    await pushTo(t, cursor.log.source, 3);
    const marks = messages.map(({ id, offset }) => ({ id, at: offset, status: 'completed' }));
    const claims = t.predict(() => {
        ackModel.ack(cursor, lease, marks);
        return claim(t, [cursor], parameters);
    });
    const { next } = await t.call('POST', '/ack/batch', {
        consumerGroup: cursor.group,
        acknowledgments: ackItems(t, { cursor, lease, marks }),
        next: { queue: t.queue, partition: cursor.log.name, ...parameters },
    });
    expectClaims(t, `ack of L${lease.grantedAt} with next ${parameters.batch}`, next?.messages ?? [], claims, parameters);
    if (claims.length > 0) saw(t, cursor, 'next of an ack');
}

/* Links a popped message by what the pop has told of it. */
async function link(t) {
    const delivery = someDelivery(t, ({ cursor, messages }) => messages[0].offset >= cursor.log.start);
    if (!delivery) return false;
    const { cursor, cursor: { log } } = delivery, { id, body, offset } = t.random.pick(delivery.messages);
    const transactionId = t.random.chance(0.5) ? id : undefined, number = ++t.lastBody;
    const addresses = { partitionId: { partitionId: t.partitionIds.get(log) }, name: { queue: t.queue, partition: log.name } };
    for (const [way, address] of Object.entries(addresses)) {
        const from = { ...address, offset: log.toQueue(offset), transactionId }, sink = { queue: t.sideQueue('sink'), partition: `${way}${number}` };
        const { success } = await t.call('POST', '/transaction', { operations: [{ type: 'link', ...sink, from }] });
        const { entries: [{ records }] } = await t.call('POST', '/fetch', { entries: [{ ...sink, offset: 0 }] });
        t.expect(`link ${JSON.stringify(from)} of ${cursor.name}`, [success, ...records.map((one) => [one.transactionId, one.payload])], [true, [id, body]]);
        if (from.offset !== offset) saw(t, cursor, `link by ${way}`);
    }
}

/* Returns a partition's dead letters to their group. The model has no retries beside the cursor, so the group first skips all else. */
async function replayToGroup(t) {
    const { deadLetters } = t.model;
    const cursor = prefer(t, deadLetters.letters.filter(({ body }) => body).map((letter) => letter.cursor));
    if (!cursor || cursor.flow.hold || cursor.flow.options.rateLimit) return false;
    const letters = deadLetters.letters.filter((letter) => letter.cursor === cursor && letter.body).sort((a, b) => a.message.offset - b.message.offset);
    if (new Set(letters.map(({ message }) => message)).size < letters.length) return false;
    await seekCursors(t, [cursor], 0);
    const { replayed } = await t.call('POST', '/dlq/replay', { queue: t.queue, consumerGroup: cursor.group, partition: cursor.log.name });
    t.expect(`replay to ${cursor.name}`, replayed, letters.length);
    deadLetters.letters = deadLetters.letters.filter((letter) => !letters.includes(letter));
    const target = popTarget(partitionPath(t, cursor.log), cursor.group, { autoAck: true });
    for (const { message, body } of letters) {
        const messages = await receive(t, target);
        t.expect(target, messages.map((m) => `${m.offset} ${m.transactionId} ${m.data}`), [`${message.offset} ${message.id} ${body}`]);
    }
    saw(t, cursor, 'replay to the group');
}

async function replayMany(t) {
    const before = filteredLetters(t).length;
    if (await replayToAll(t) === false) return false;
    if (filteredLetters(t).length < before) t.model.saw('filtered: replay to all groups');
}

async function depth(t) {
    const { group, log } = someCursor(t);
    await pushTo(t, log.source, 3);
    t.expect(`depth of ${group}`, (await t.depth(group)).pending, t.model.cursorsOf(group).reduce((sum, cursor) => sum + t.model.pendingOf(cursor), 0));
}

async function progress(t) {
    const { group } = someCursor(t), cursors = t.model.cursorsOf(group);
    const { partitions } = await t.call('GET', `/consumer-groups/${group}/queues/${t.queue}`);
    t.expect(`progress of ${group}`, partitions.map((p) => `${p.partition} ${p.logStartOffset}-${p.highWatermark} @${p.cursor}+${p.offsetLag}`).sort(),
        cursors.map((cursor) => {
            const { log, log: { source } } = cursor;
            return `${log.name} ${source.start}-${source.end} @${log.toQueue(cursor.head)}+${t.model.pendingOf(cursor)}`;
        }));
    const { leases } = await t.call('GET', `/resources/queues/${t.queue}/leases`);
    t.expect('leases', leases.map(({ consumerGroup, partition }) => `${consumerGroup}/${partition}`).sort(),
        t.model.cursors.filter(({ liveLease }) => liveLease).map(({ name }) => name).sort());
}

// The ways in which a group can begin. Each ends with its first pop.
const BEGINNINGS = {
    'with all': (t, cursor) => popPartition(t, cursor),

    async 'with new'(t, cursor) {
        t.model.beganAsNew = true;
        for (const one of t.model.cursorsOf(cursor.group)) {
            one.moveTo(one.log.end);
            one.log.judgedFrom = one.log.source.end;
        }
        await popPartition(t, cursor, { subscriptionMode: 'new' });
        if (!t.random.chance(0.7)) return;
        await seekCursors(t, [cursor], t.walk.hours + 1);
        if (cursor.state === 'ready') saw(t, cursor, 'seek back after new');
        await popPartition(t, cursor);
    },

    async 'with a seek'(t, cursor) {
        const { offset, next } = someTarget(t, cursor);
        t.expect(`first seek of ${cursor.name} to ${offset}`, (await t.call('POST', `${cursorPath(t, cursor)}/seek`, { offset })).success, true);
        cursor.moveTo(next);
        cursor.log.judgedFrom = offset;
        await popPartition(t, cursor);
    },
};
export const BEGINNING_NAMES = Object.keys(BEGINNINGS);

async function removeGroup(t) {
    const cursor = someCursor(t), beginning = t.random.pick(BEGINNING_NAMES);
    await deleteGroup(t, cursor.flow);
    if (cursor.group === FILTERED) {
        t.hasCondition = false;
        t.forget(t.model.cursorsOf(FILTERED));
        if (filteredLetters(t).length > 0) saw(t, cursor, 'made again with dead letters');
    }
    await BEGINNINGS[cursor.group === FILTERED ? beginning : 'with all'](t, cursor);
    saw(t, cursor, `made again ${beginning}`);
    await push(t);
}

/* The push creates the partition again. */
async function erase(t) {
    const log = t.random.pick(t.model.logs), cursors = t.model.cursorsOn(log);
    if (filteredLetters(t).some(({ cursor }) => cursors.includes(cursor))) t.model.saw('filtered: dead letters erased');
    const { counts } = await t.call('POST', `/queues/${t.queue}/erase`, { partition: log.name });
    expectCounts(t, 'erase', log.name, counts, t.model.erase(log));
    t.forget(cursors);
    await pushTo(t, log, 4);
    const { partitions } = await t.call('GET', `/resources/queues/${t.queue}`);
    t.partitionIds.set(log, partitions.find(({ name }) => name === log.name).id);
}

const STEPS = { seekOffset, positionAhead, ackWithNext, link, replayToGroup, replayMany, depth, progress, removeGroup, erase };
export const FILTERED_STEP_NAMES = Object.keys(STEPS);

const FILTERED_WEIGHTS = {
    ...WEIGHTS,
    push: 90, positions: 25, seek: 20, deadLetterHead: 25, replayMany: 30, setAside: 8, truncateLog: 15,
    seekOffset: 25, positionAhead: 10, ackWithNext: 20, link: 25, replayToGroup: 15, depth: 12, progress: 15, removeGroup: 16, erase: 9,
};

/* For runWalks(). The keeper must not copy while the stored times move, and retention must find every message judged. */
export const FILTERED_VARIANT = {
    TenantClass: FilteredTenant,
    ModelClass: FilteredQueueModel,
    steps: { ...SET_ASIDE_VARIANT.steps, ...STEPS },
    weights: FILTERED_WEIGHTS,
    mayHaveFlow: true,
    afterConfigure: (t) => popPartition(t, t.model.cursorsOf(FILTERED)[0]), // sets the condition, which a pop by namespace cannot
    beforeClockMoves: (t) => t.awaitJudging(),
};
