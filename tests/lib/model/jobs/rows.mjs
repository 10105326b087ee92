// The model of the messages that one group has open outside a batch: jobs, retries and replays.
import { ERROR_COMMITTED, ERROR_LEASE, ERROR_UNRESOLVABLE } from '../../queen.mjs';
import { Unspecified } from '../ack.mjs';
import { HOUR } from '../options.mjs';
import { MOST_REPRIEVES } from '../suspects.mjs';

const MESSAGES_FOR_A_ROW = 4; // new messages that earn a due row its delivery
const NEW_ROW = { dueAt: 0, lease: null, leased: false, alone: true, attempts: 0, failures: 0, expiries: 0, reprieves: 0, judgedAt: 0, error: undefined, copiedAt: null };

const isUnstarted = ({ attempts, copiedAt }) => attempts === 0 && copiedAt === null;

export class Rows {
    all = new Map(); // by offset: NEW_ROW's members, with offset, id and body. The id of a replayed copy is known once it is delivered.

    dropped = new Map(); // by offset, the time at which a job used up its retries while dead letters were off
    renamed = new Set(); // the offsets that were replayed under a new id
    history = []; // {offset, id, outcome, error, result, agedFrom, endedAt} of each ended attempt. Only a job partition shows them.
    paidUpTo = 0; // the new messages below this offset have been made up for by rows, at the least
    lastTurn = null; // {isRow, head} of the last delivery, if both a row and a new message waited

    constructor(cursor) {
        Object.assign(this, { cursor, queue: cursor.queue });
    }

    add(offset, members) {
        const { id, body } = this.cursor.log.messages[offset];
        const row = { ...NEW_ROW, offset, id, body, ...members };
        this.all.set(offset, row);
        this.dropped.delete(offset);
        return row;
    }

    /* Before the row changes. Without an outcome, its lease has expired if it has one. */
    record({ offset, id, leased, copiedAt }, outcome = 'expired', { error, result } = {}) {
        const agedFrom = copiedAt ?? this.cursor.log.messages[offset].pushedAt;
        if ((leased && this.queue.options.jobHistory) || result) this.history.push({ offset, id, outcome, error, result, agedFrom, endedAt: this.queue.now });
    }

    remove(isGone) {
        const gone = [...this.all.values()].filter(isGone);
        for (const { offset } of gone) this.all.delete(offset);
        return gone.length;
    }

    stateOf({ dueAt, leased }) {
        if (dueAt === Infinity) return 'cancelled';
        if (dueAt <= this.queue.now) return 'ready';
        return leased ? 'running' : 'retrying';
    }

    inState(...states) {
        return [...this.all.values()].filter((row) => states.includes(this.stateOf(row)));
    }

    heldBy(lease) {
        return this.inState('running').filter((row) => row.lease === lease);
    }

    /* The ready rows that may be delivered next. An ordered cursor serves its replays by offset, unless retryMode is later. */
    get servable() {
        const ready = this.inState('ready'), { replays } = this;
        return this.cursor.ordersReplays && replays.length > 1 ? ready.filter((row) => row === replays[0]) : ready;
    }

    /* The open ones, by offset. */
    get replays() {
        return this.inState('ready', 'running', 'retrying').filter(({ copiedAt }) => copiedAt !== null).sort((a, b) => a.offset - b.offset);
    }

    /* For a step that would have several replays served in order. Beside retries, exact due times would decide which row is next. */
    refuseMixedOrder(addedReplays = 0) {
        const { length } = this.replays, hasRetries = this.inState('ready', 'running', 'retrying').length > length;
        if (hasRetries && length + addedReplays > 1) throw new Unspecified('several replays in order, beside retries that have stepped aside');
    }

    /* Those that a pop files as dead letters, unless it reprieves them. */
    get exhausted() {
        const { maxDeliveries } = this.cursor.flow.options;
        return this.servable.filter((row) => maxDeliveries > 0 && row.expiries + (row.leased && row.alone) >= Math.max(maxDeliveries, row.judgedAt));
    }

    /* The due rows, unless it is the turn of a new message. While both kinds wait, a row follows each pop of new messages,
     * and further rows only as far as those have earned them. Deleted messages earn rows too, but only once the cursor has passed them.
     * After anything else has happened to the cursor, `offset`, which the server has chosen, decides. */
    mayGoFirst(newWaits, offset) {
        const due = this.servable, { head, next, log } = this.cursor, { lastTurn } = this;
        const contested = newWaits && due.length > 0, isRow = due.some((row) => row.offset === offset);
        const rowsHadShare = lastTurn?.head === head && this.paidUpTo >= head && !this.all.has(head) && head > log.start;
        const known = lastTurn && this.exhausted.length === 0 && (!lastTurn.isRow || rowsHadShare);
        if (contested && isRow) this.paidUpTo = Math.min(this.paidUpTo + MESSAGES_FOR_A_ROW, next);
        this.lastTurn = contested ? { isRow, head } : null;
        if (contested && known) this.queue.saw('turns: both kinds wait');
        return !contested || (known && (lastTurn.isRow || head > lastTurn.head) ? !lastTurn.isRow : isRow) ? due : [];
    }

    /* The job without an attempt that goes before all others, outside the turns. One that was given back with a delay may do so too. */
    nextUnstarted(offset) {
        const unstarted = this.inState('ready').filter(isUnstarted).sort((a, b) => a.offset - b.offset);
        const row = unstarted.find((one) => one.isAtFront || one.offset === offset);
        if (row) this.lastTurn = null;
        return row;
    }

    /* The due row at this offset, if none of `others` is older. Within an hour, the random part of a pause decides. */
    due(offset, others) {
        const hourOf = ({ dueAt }) => Math.floor(dueAt / HOUR);
        const row = this.servable.find((one) => one.offset === offset);
        return row && others.every((other) => hourOf(other) >= hourOf(row)) ? row : undefined;
    }

    /* Returns the message as a pop shows it. */
    deliver(row, lease, alone = true) {
        if (row.leased) this.queue.saw(`expired: ${row.alone ? 'alone' : 'with others'}`);
        if (!lease.autoAck && this.exhausted.includes(row)) { // the server has found that it had company
            if (this.cursor.flow.options.maxDeliveries === 1 || row.reprieves === MOST_REPRIEVES) return { offset: row.offset, id: 'a dead letter' };
            Object.assign(row, { reprieves: row.reprieves + 1, judgedAt: row.expiries + (row.leased && row.alone) + 1 });
        }
        this.record(row);
        Object.assign(row, { progress: null, expiries: row.expiries + (row.leased && row.alone), attempts: row.attempts + 1, lease, leased: true, alone,
            dueAt: this.queue.now + lease.seconds });
        if (lease.autoAck) this.all.delete(row.offset);
        if (lease.autoAck && row.attempts > 1 && row.offset < this.cursor.log.start) this.record(row, 'completed');
        this.cursor.flow.spend(1);
        return { offset: row.offset, id: row.id, body: row.body, attempt: row.attempts, error: row.error };
    }

    extend(lease, seconds) {
        const rows = this.heldBy(lease);
        for (const row of rows) row.dueAt = Math.max(row.dueAt, this.queue.now + seconds);
        return rows.length;
    }

    expire() {
        const rows = this.inState('running');
        for (const row of rows) row.dueAt = this.queue.now;
        return rows.length;
    }

    bury(row, nackedBy = '') {
        if (this.exhausted.includes(row)) this.lastTurn = null;
        this.queue.deadLetters.add(this.cursor, row.offset, row.copiedAt !== null, nackedBy === '' || row.expiries > 0 ? nackedBy : null);
        this.all.delete(row.offset);
    }

    /* Applies a mark to its row, and returns whether that became a dead letter. */
    settle(row, { status, error, delaySeconds, result, unstarted }) {
        if (unstarted) {
            this.#takeBack(row, delaySeconds);
            return false;
        }
        this.record(row, { retry: 'postponed', dlq: 'failed' }[status] ?? status, { error, result });
        this.queue.saw(`settled: ${status}`);
        const { retryLimit, deadLetterQueue } = this.cursor.flow.options;
        const usedUp = status === 'failed' && row.failures >= retryLimit;
        if (usedUp) this.queue.saw(`retries used up: ${deadLetterQueue ? 'dead' : 'dropped'}`);
        if (status === 'dlq' || (usedUp && deadLetterQueue)) {
            this.bury(row, row.lease);
            return true;
        }
        if (usedUp) this.dropped.set(row.offset, this.queue.now);
        if (status === 'completed' || usedUp) {
            this.all.delete(row.offset);
            this.queue.settleLetters({ cursor: this.cursor, offset: row.offset });
        }
        const pause = delaySeconds ?? (status === 'failed' ? this.#pause(row.failures) : 0);
        if (status === 'failed') row.failures++;
        Object.assign(row, { dueAt: this.queue.now + pause, leased: false, error: error ?? row.error });
        return false;
    }

    #takeBack(row, delaySeconds = 0) {
        Object.assign(row, { attempts: row.attempts - 1, leased: false, dueAt: this.queue.now + delaySeconds });
        row.isAtFront = isUnstarted(row) && delaySeconds === 0;
        if (row.isAtFront) row.dueAt = Math.min(...this.inState('ready').map(({ dueAt }) => dueAt));
    }

    #pause(retriesUsed) {
        const { retryDelay, retryBackoff, retryDelayMax } = this.cursor.flow.options;
        return Math.min(retryDelay * retryBackoff ** retriesUsed, retryDelayMax) / 1000;
    }

    /* A job that was claimed after its hash was purged is known by its offset alone. */
    mayOverlookId({ offset, id }) {
        const row = this.all.get(offset);
        return row?.copiedAt === null && row.id !== id && this.cursor.log.isOld(offset);
    }

    /* lease: the one that the ack names, or null. Returns the ack's result. */
    ack(lease, mark) {
        const row = this.all.get(mark.offset);
        if (row?.isMark && mark.offset >= this.cursor.next) throw new Unspecified('an ack of a rewound job that an empty pop may have passed');
        if (!row || row.isMark) return this.#ackWithoutRow(lease, mark);
        if (row.id !== mark.id) return { error: ERROR_UNRESOLVABLE };
        if (row.stopped) return { error: ERROR_LEASE };
        if (!lease && row.dueAt === Infinity) return { success: true };
        if (!lease && !row.leased && mark.status !== 'completed') return this.#nackWaiting(row, mark);
        if (lease && !this.heldBy(lease).includes(row)) {
            const repeats = row.lease === lease && !row.leased && ['failed', 'retry'].includes(mark.status);
            if (repeats) this.queue.saw('job ack: repeated nack');
            return repeats ? { success: true } : { error: ERROR_LEASE };
        }
        if (row.lease?.renews && row.leased) this.extend(row.lease, row.lease.seconds);
        return { success: true, dlq: this.settle(row, mark) };
    }

    /* There is no delivery to take back, and no lease whose late completion could undo its death. */
    #nackWaiting(row, mark) {
        this.queue.saw('job ack: nack of a waiting job');
        const { lease } = row;
        Object.assign(row, { lease: null, isAtFront: false });
        const dlq = this.settle(row, { ...mark, unstarted: false });
        row.lease = lease;
        return { success: true, dlq };
    }

    /* A completion undoes the death of a job that had an expired lease, unless its own lease has nacked the job. */
    #completeLate(lease, { offset, id, result }) {
        const { deadLetters, options } = this.queue;
        const own = deadLetters.letters.filter(({ cursor, message, rewound }) => cursor === this.cursor && message.offset === offset && !rewound);
        const last = own.at(-1);
        if (!last || !lease || last.nackedBy === null || lease === last.nackedBy) return;
        if (id !== last.message.id && this.cursor.log.isOld(offset)) throw new Unspecified('a late ack of another id, whose hash may be purged');
        if (id !== last.message.id) return;
        deadLetters.letters = deadLetters.letters.filter((letter) => !own.includes(letter));
        if (result || (options.jobHistory && this.history.some((entry) => entry.offset === offset))) {
            this.history.push({ offset, outcome: 'completed', result, agedFrom: last.message.pushedAt, endedAt: this.queue.now });
        }
    }

    #ackWithoutRow(lease, mark) {
        const { offset, status } = mark;
        if (offset >= this.cursor.next) return { error: ERROR_LEASE };
        if (status === 'completed') {
            this.#completeLate(lease, mark);
            return { success: true, noop: true };
        }
        const isDead = this.queue.deadLetters.letters.some(({ cursor, message }) => cursor === this.cursor && message.offset === offset);
        return isDead && status !== 'retry' ? { success: true, dlq: true } : { error: ERROR_COMMITTED };
    }

    /* The first message that holds back completedRetentionSeconds. */
    get firstOpen() {
        return Math.min(...this.inState('ready', 'running', 'retrying').filter(({ copiedAt }) => copiedAt === null).map(({ offset }) => offset));
    }

    /* Whether an entry still tells the end of a job whose message is gone. */
    keeps({ agedFrom, endedAt, cleared }) {
        const { now, options: { retentionEnabled, completedRetentionSeconds } } = this.queue;
        return !cleared && now - agedFrom < this.queue.ageLimit && now - endedAt < ((retentionEnabled && completedRetentionSeconds) || Infinity);
    }

    /* A copy outlasts its original, and has an age of its own. */
    applyRetention(formerStart) {
        const limit = this.queue.ageLimit;
        const isCut = ({ offset, copiedAt, dueAt }) => offset < this.cursor.log.start && (copiedAt === null || (dueAt === Infinity && offset >= formerStart));
        const dropped = [...this.dropped].map(([offset, endedAt]) => ({ offset, endedAt, copiedAt: null }));
        for (const { offset, endedAt, copiedAt } of [...this.inState('cancelled'), ...dropped].filter(isCut)) {
            const agedFrom = copiedAt ?? this.cursor.log.messages[offset].pushedAt;
            this.history.push({ offset, outcome: 'ended', agedFrom, endedAt, cleared: !this.queue.options.jobHistory });
            this.dropped.delete(offset);
        }
        if (this.remove(isCut) > 0) this.queue.saw('retention: row deleted');
        if (this.remove(({ copiedAt }) => copiedAt !== null && this.queue.now - copiedAt >= limit) > 0) this.queue.saw('retention: copy deleted');
    }
}
