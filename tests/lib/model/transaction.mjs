// The model of a transaction: a consumer that has lost its lease, or repeats a step, commits nothing.
import { ERROR_COMMITTED, ERROR_LEASE, ERROR_UNRESOLVABLE } from '../queen.mjs';
import { ack, Unspecified } from './ack.mjs';
import { means } from './resolve.mjs';

const COMES_AGAIN = 'result of a message that comes again';

const isSettled = ({ noop, error }) => noop || error === ERROR_COMMITTED;

export const committedText = (results) => (results.some(({ redelivers }) => redelivers) ? 'committed, with a redelivery' : 'committed');

/* acks: [{cursor, lease, marks}], one for each cursor. positions: [{cursor, offset}], with the queue's offsets.
 * Returns committedText() or the reason for the rollback. */
export function transaction(queue, { pushes, acks, positions, increments, requiredLeases }) {
    if (pushes.some(({ log, id }) => log.isDuplicate(id))) {
        queue.saw('transaction: duplicate');
        return 'duplicate';
    }
    const named = [...requiredLeases, ...acks.map(({ lease }) => lease).filter(Boolean)];
    const onlyAcks = pushes.length === 0 && positions.length === 0 && !increments;
    const raced = [...acks, ...positions].some(({ cursor }) => isRaced(queue, named, cursor));
    if (named.length > 0 && [...acks, ...positions].some(({ cursor }) => cursor.hasPassedAside || cursor.settledEnd > cursor.next)) {
        throw new Unspecified('a cursor that an empty pop may have moved past a set-aside message');
    }
    const undo = queue.savepoint();
    const results = [];
    const ofFence = checkFence(queue, named, acks, positions), ofAcks = applyAcks(queue, named, acks, onlyAcks, results);
    const refusal = ofAcks === COMES_AGAIN ? ofAcks : ofFence ?? ofAcks; // the server applies the acks before it heeds the fence
    if (raced && refusal === COMES_AGAIN) throw new Unspecified('a batch that is isolated unless a lease was lost');
    if (refusal) {
        undo();
        if (refusal === COMES_AGAIN) results.find(({ redelivers }) => redelivers).cursor.isolateBatch();
        queue.saw(`transaction: ${refusal}`);
        return 'rejected_ack';
    }
    if (raced) throw new Unspecified('the order of concurrent pops, or the end of a pause');
    queue.push(pushes);
    for (const { cursor, offset } of positions) {
        cursor.moveTo(offset === null ? cursor.log.start : cursor.log.fromQueue(offset));
        if (offset === null) cursor.aside = [];
    }
    if (increments) queue.counter++;
    queue.saw(`transaction: committed ${positions.length > 0 ? 'positions ' : ''}${named.length > 0 ? 'under' : 'without'} a lease`);
    if (results.some(({ redelivers }) => redelivers)) queue.saw('transaction: completion after a nack');
    return committedText(results);
}

function checkFence(queue, named, acks, positions) {
    if (acks.length > 0 && positions.length === 0) return null;
    const holds = named.every((lease) => queue.heldBy(lease).length > 0) && !positions.some(({ cursor }) => isLost(queue, named, cursor));
    const own = [...acks, ...positions].map(({ cursor }) => cursor);
    if (holds && named.some((lease) => checkedFor(queue, lease, own).some(({ liveLease }) => !liveLease))) {
        throw new Unspecified('a lease that has ended in only some of its partitions');
    }
    return holds ? null : `${positions.length > 0 ? 'positions' : 'no acks'} under a lost lease`;
}

/* A lease is looked for in other partitions only if none of the transaction's own cursors has it. */
function checkedFor(queue, lease, own) {
    const hasLease = ({ batch }) => batch?.lease === lease;
    return (own.some(hasLease) ? own : queue.cursors).filter(hasLease);
}

/* Whether a named lease may have held this cursor, and no longer does. */
function isLost(queue, named, cursor) {
    if (named.includes(cursor.batch?.lease)) return !cursor.liveLease;
    return liveInGroup(queue, named, cursor).some(({ race }) => cursor.changedAt > race.to);
}

/* Whether an autoAck pop may have settled the cursor's latest messages. */
function isAutoAcked(named, { batch, released, next, head }) {
    if (batch || named.includes(released?.lease)) return false;
    if (head > next) throw new Unspecified('a cursor before deleted messages');
    return next > (released?.next ?? 0);
}

/* Whether the order of concurrent pops, or the end of a retry pause, decides if the cursor is lost. */
function isRaced(queue, named, cursor) {
    return !named.includes(cursor.liveLease) && liveInGroup(queue, named, cursor).some((lease) => (
        (lease.race.from < cursor.changedAt && cursor.changedAt < lease.race.to) || cursor.lastPauseEnd > queue.heldBy(lease)[0].batch.leasedAt));
}

function liveInGroup(queue, leases, { group }) {
    return leases.filter((lease) => queue.heldBy(lease).some((cursor) => cursor.group === group));
}

/* Steps may arrive in any order: a message that a later one's ack has passed still gets its own. Returns the other marks. */
function takePassed(queue, leases, { cursor, marks }) {
    return marks.filter(({ id, status, at }) => {
        const entry = status === 'completed' && cursor.passed.find((one) => one.id === id && means({ at }, one.offset) && !one.taken && leases.includes(one.lease) && isKept(cursor, one));
        if (!entry) return true;
        queue.saw('transaction: step of a passed message');
        cursor.passed = cursor.passed.map((one) => (one === entry ? { ...one, taken: true } : one));
        return false;
    });
}

function isKept({ passed, log, queue }, { lease, id }) {
    const entries = passed.filter((one) => one.lease === lease);
    if (entries.every(({ until }) => until <= queue.now)) return false;
    if (entries.some(({ until }) => until <= queue.now)) throw new Unspecified('messages passed before and after a renewal');
    if (entries.some((one) => one.id === id && log.isForgotten(one.offset))) throw new Unspecified('a forgotten id');
    return true;
}

/* Returns why the acks roll the transaction back, or null. A transaction that only acks may be repeated like a plain ack. */
function applyAcks(queue, named, sent, onlyAcks, allResults) {
    const acks = sent.map((one) => ({ ...one, marks: takePassed(queue, one.lease ? [one.lease] : named, one) })).filter(({ marks }) => marks.length > 0);
    if (acks.some(({ cursor, lease }) => lease && lease !== cursor.liveLease)) return 'ack with an ended lease id';
    const leaseOf = (cursor) => [cursor.liveLease, onlyAcks && cursor.released?.lease].find((lease) => named.includes(lease)) ?? null;
    const unheld = acks.map(({ cursor }) => cursor).filter((cursor) => !leaseOf(cursor));
    const allLive = named.every((lease) => sent.some(({ cursor }) => cursor.liveLease === lease));
    if (unheld.length > 0 && (!allLive || sent.some(({ cursor }) => isLost(queue, named, cursor) && !isAutoAcked(named, cursor)))) {
        const overtaken = acks.every(({ cursor, marks }) => marks.every(({ id }) => cursor.log.copies(id).at(-1) < cursor.next));
        return `${overtaken ? 'settled' : 'open'} messages under a lost required lease`;
    }
    const refusals = acks.map(({ cursor, marks }) => {
        const lease = leaseOf(cursor);
        const { batch, next } = cursor;
        const repeats = lease && lease !== cursor.liveLease;
        if (repeats) queue.saw('transaction: repeat that only acks');
        const results = ack(cursor, lease, marks, { inTransaction: true });
        allResults.push(...results.map((result) => ({ ...result, cursor })));
        if (results.some(({ error }) => error === ERROR_UNRESOLVABLE)) return 'unresolvable id';
        if (results.some(({ error }) => error === ERROR_LEASE)) return 'other acks under a released lease';
        const doubted = batch && marks.some(({ id }, i) => isSettled(results[i]) && cursor.log.copies(id, next, batch.end).length > 0);
        if ((lease || doubted) && results.some(({ success, noop }) => !success || (noop && (repeats || !onlyAcks)))) return 'settled message under a live lease';
        if (!lease && named.length > 0 && !results.every(isSettled)) return 'open message outside the named leases';
        return !onlyAcks && results.some(({ redelivers }) => redelivers) ? COMES_AGAIN : null;
    }).filter(Boolean);
    if (refusals.length > 1 && refusals.includes(COMES_AGAIN)) throw new Unspecified('several refusals, of which only the first can isolate a batch');
    return refusals[0] ?? null;
}
