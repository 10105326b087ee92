// The model of an ack on one cursor: which lease it needs, what it changes and what it answers.
import { isDeepStrictEqual } from 'node:util';
import { ERROR_COMMITTED, ERROR_LEASE, ERROR_UNRESOLVABLE } from '../queen.mjs';
import { HOUR } from './options.mjs';
import { means, resolve } from './resolve.mjs';

/* Thrown for a request that has more than one right answer. The walk does not send it. */
export class Unspecified extends Error {}

const refused = (error) => ({ success: false, error, leaseReleased: false, dlq: false, noop: false });

/* lease: the one that the ack names, or null. Returns one result for each mark. */
export function ack(cursor, lease, marks, { inTransaction = false } = {}) {
    if (lease && lease !== cursor.liveLease) return lateAck(cursor, lease, marks);
    if (!lease) cursor.passAside();
    const { log, next, batch, released, liveLease, aside } = cursor;
    const view = { log, next, batch, aside: lease ? [] : aside, retries: cursor.failures.count, withLease: lease !== null,
        openEnd: liveLease ? batch.end : Infinity, deliveredEnd: (batch ?? released)?.end ?? 0 };
    requireRemembered(view, marks, liveLease !== null);
    if (!liveLease && next < log.emptiedAt) throw new Unspecified('a cursor that an empty pop may have moved past deleted messages');
    const plan = lease ? resolve(view, marks) : stopAtSkipped(cursor, resolve(view, marks));
    recordCoverage(cursor, lease, plan);

    const nackActs = plan.nack !== undefined && (liveLease !== null || holdForNack(cursor, plan));
    cursor.completeBefore(plan.next);
    const isNoAttempt = batch && plan.nack?.unstarted && plan.nack.offset === Math.max(plan.next, batch.from);
    if (isNoAttempt) cursor.lastBatch = { ...cursor.lastBatch, attempt: batch.attempt - 1 };
    const { failures } = cursor;
    const dlq = nackActs && cursor.nack(plan.nack.offset, plan.nack.status);
    if (dlq) cursor.released = { ...cursor.released, end: Math.max(view.deliveredEnd, cursor.next) };
    if (liveLease) {
        const dropped = !dlq && cursor.next > plan.next;
        addPassed(cursor, batch, next, dropped ? plan.nack.offset : plan.next, marks);
        if (dlq) addPassed(cursor, batch, plan.next, plan.nack.offset, []);
    }
    const dead = dlq ? [plan.nack.offset] : [];
    if (inTransaction && nackActs && cursor.next > plan.nack.offset) dead.push(...settleBehind(cursor, plan, failures, liveLease && batch));
    const leaseReleased = nackActs || (batch !== null && cursor.batch === null);
    if (leaseReleased) cursor.released = { ...cursor.released, lease, view, plan, dead };
    return results(plan, leaseReleased, dead, cursor.next);
}

/* A transaction goes on behind a message that has left. batch: null unless its lease is live. Returns the offsets of the dead letters. */
function settleBehind(cursor, { marks }, failures, batch) {
    const { queue, next: from } = cursor;
    const { retryLimit, retryScope, deadLetterQueue } = cursor.flow.options;
    const statusAt = (place) => ['dlq', 'failed', 'retry', 'completed'].find((one) => marks.some(({ offset, status }) => offset === place && status === one));
    const hasRetries = (offset) => (retryScope === 'message' && offset !== failures.offset ? 0 : failures.count) < retryLimit;
    const offsets = marks.map(({ offset }) => offset).filter((offset) => offset >= from);
    const stop = Math.min(...offsets.filter((offset) => statusAt(offset) === 'retry' || (statusAt(offset) === 'failed' && hasRetries(offset))));
    const isPassed = (place) => batch && offsets.some((offset) => offset > place && offset < stop && statusAt(offset) === 'completed');
    const dead = [];
    for (; cursor.next < stop && (statusAt(cursor.next) || isPassed(cursor.next)); cursor.next++) {
        queue.saw('transaction: settled behind a dead letter');
        if (statusAt(cursor.next) === 'dlq' || (statusAt(cursor.next) === 'failed' && deadLetterQueue)) dead.push(cursor.next);
    }
    for (const offset of dead) queue.deadLetters.add(cursor, offset);
    if (batch) addPassed(cursor, batch, from, cursor.next, marks);
    cursor.released = { ...cursor.released, next: cursor.next };
    return dead;
}

/* In a batch that a nack has ended, an ack without a lease id passes only the messages that it names. */
function stopAtSkipped({ queue, log, next, head, batch, released }, plan) {
    if (!released?.isByNack || head < released.next) return plan;
    const { marks } = plan;
    const from = Math.max(head, batch?.end ?? 0);
    const returned = log.messages.slice(from, Math.min(plan.next, released.end));
    const isNamed = (message) => marks.some(({ id, at }) => at === message.offset || (at === undefined && id === message.id));
    const skipped = returned.find((message) => !isNamed(message));
    if (!skipped) return plan;
    queue.saw('ack: without a lease id behind a nacked message');
    return { marks, next: Math.max(next, ...marks.filter(({ offset }) => offset < skipped.offset).map(({ offset }) => offset + 1)) };
}

/* A nack that no live lease holds acts as if an expired one did. Returns false if another message's failure stands for it,
 * or if the end of its message would skip open ones. */
function holdForNack(cursor, { nack, next, marks }) {
    const { batch, released, failures, queue } = cursor;
    const otherHasFailed = !batch && failures.count > 0 && failures.offset >= next && failures.offset !== nack.offset;
    if (otherHasFailed && nack.status !== 'dlq' && nack.offset > next) {
        queue.saw('nack that nobody holds: beside another failure');
        return false;
    }
    const { retryLimit, retryScope } = cursor.flow.options;
    const used = retryScope === 'message' && failures.offset !== nack.offset ? 0 : failures.count;
    const ends = nack.status === 'dlq' || (nack.status === 'failed' && used >= retryLimit);
    if (ends && nack.offset > Math.max(next, cursor.log.start) && !(nack.offset < batch?.end)) {
        queue.saw('nack that nobody holds: behind an open message');
        return false;
    }
    if (!(nack.offset < batch?.end)) queue.saw(`nack that nobody holds: ${nack.status}`);
    const end = Math.max((batch ?? released)?.end ?? 0, ...marks.map(({ offset = -1 }) => offset + 1));
    cursor.batch = { ...batch, end };
    cursor.failures = { ...failures, pausedUntil: 0 };
    return true;
}

/* The messages that no mark names may still get their steps. */
function addPassed(cursor, { lease, expiresAt }, from, end, marks) {
    const passed = cursor.log.messages.slice(from, end);
    for (const mark of marks) {
        const index = passed.findIndex(({ id, offset }) => id === mark.id && means(mark, offset));
        if (index >= 0) passed.splice(index, 1);
    }
    cursor.passed = [...cursor.passed, ...passed.map(({ id, offset }) => ({ lease, id, offset, until: expiresAt + HOUR, taken: false }))];
}

/* An ended lease changes nothing. A repeat of the cursor's last release is answered like the original. */
function lateAck({ queue, released }, lease, marks) {
    if (released?.lease === lease) {
        requireRemembered(released.view, marks, false);
        const plan = resolve(released.view, marks);
        if (plan.next === released.plan.next && isDeepStrictEqual(plan.nack, released.plan.nack)) {
            queue.saw('ack: repeat of a release');
            return results(plan, true, released.dead, released.next);
        }
        if (plan.nack && plan.nack.offset === released.plan.nack?.offset) throw new Unspecified('another nack of the same message');
    }
    return marks.map(() => refused(ERROR_LEASE));
}

/* The server may forget the id of an old, deleted message, unless a live lease holds it. */
function requireRemembered({ log, batch, withLease }, marks, live) {
    for (const { id, at } of marks) {
        const inBatch = batch ? log.copies(id, batch.from, batch.end) : [];
        const relevant = withLease && inBatch.length > 0 && (at === undefined || inBatch.includes(at)) ? inBatch : log.copies(id);
        if (relevant.some((offset) => log.isForgotten(offset) && !(live && inBatch.includes(offset)))) throw new Unspecified('a forgotten id');
    }
}

/* next: the first offset that the ack has left open. */
function results({ marks }, leaseReleased, dead, next) {
    return marks.map(({ status, offset, settled = false }) => {
        if (offset === undefined && !settled) return refused(ERROR_UNRESOLVABLE);
        if (settled && status !== 'completed') return refused(ERROR_COMMITTED);
        const redelivers = status === 'completed' && offset >= next;
        return { success: true, error: null, leaseReleased, dlq: dead.includes(offset), noop: settled, redelivers };
    });
}

function recordCoverage({ queue, log, next, batch, liveLease }, lease, plan) {
    for (const { id, at } of plan.marks.filter((mark) => mark.at !== undefined)) {
        const [lowest = at] = log.copies(id, next);
        if (lowest !== at) queue.saw(`repeated id: offset of ${at < lowest ? 'a settled' : 'a later'} copy`);
    }
    for (const { offset, status } of plan.marks.filter((mark) => mark.offset !== undefined)) {
        if (log.isOld(offset)) queue.saw(`old message: ${lease ? status : 'without a lease id'}`);
        if (offset < log.start && lease) queue.saw('ack: deleted under its lease');
        if (batch && !liveLease) queue.saw('ack: without a lease id after expiry');
    }
}
