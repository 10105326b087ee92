// The model of one group on one partition: deliveries, leases, retries and maxDeliveries.
// Members are replaced and never changed in place, so that a shallow copy can undo a transaction.
import { reprieve } from './suspects.mjs';

const NO_FAILURES = { count: 0, offset: null, pausedUntil: 0 };
const NO_EXPIRIES = { head: null, count: 0, alone: 0, singlyUntil: 0, reprieves: 0 };

/* What a move of each cursor to the offset targetOf(cursor) skips and redelivers. Deleted and unwritten messages are neither. */
export function countMoves(cursors, targetOf) {
    const distances = cursors.map((cursor) => targetOf(cursor) - Math.min(cursor.head, cursor.log.end));
    const sum = (sign) => distances.reduce((total, distance) => total + Math.max(sign * distance, 0), 0);
    const leased = cursors.reduce((total, cursor, i) => total + Math.max(cursor.leasedCount - Math.max(distances[i], 0), 0), 0);
    const aside = cursors.reduce((total, cursor) => total + cursor.asideBefore(targetOf(cursor)), 0);
    return { skipped: sum(1) - aside, redelivered: sum(-1) + leased };
}

/* The same for a seek. One that reaches what a filtered group has never judged counts the non-matches there as redelivered. */
export function countSeek(cursors, targetOf) {
    const { skipped, redelivered } = countMoves(cursors, targetOf);
    return cursors.some((cursor) => cursor.log.mayBeUnjudged?.(targetOf(cursor))) ? { skipped } : { skipped, redelivered };
}

export class Cursor {
    next = 0; // the first offset that is not settled
    batch = null; // {lease, from, end, attempt, leasedAt, expiresAt}, kept after its lease has expired
    lastBatch = null; // the latest delivery, until it is completed
    released = null; // the last release: {end, next, isByNack}, and what ack.mjs needs to answer a repeat
    failures = NO_FAILURES;
    expiries = NO_EXPIRIES;
    expired = []; // the batches whose leases have expired
    passed = []; // [{lease, id, offset, until, taken}]: messages that an ack completed without naming them
    isolated = null; // {from, end}: messages that come singly, because a transaction completed one behind a retry
    aside = []; // the offsets of dead letters by request, which the cursor had not reached
    hasPassedAside = false; // since its last delivery
    lastPauseEnd = 0;
    changedAt = 0; // the queue's event number of the last lease, release or move

    constructor(queue, flow, log) {
        Object.assign(this, { queue, flow, log, group: flow.group, name: `${flow.group}/${log.name}` });
    }

    get head() {
        let head = Math.max(this.next, this.log.start);
        while (this.aside.includes(head)) head++;
        return head;
    }

    /* `next`, behind the set-aside messages that are next. */
    get settledEnd() {
        return this.head > Math.max(this.next, this.log.start) ? this.head : this.next;
    }

    /* The number of set-aside messages between the head and an offset. */
    asideBefore(end) {
        return this.aside.filter((offset) => offset > this.head && offset < end).length;
    }

    passAside() {
        if (this.liveLease || this.settledEnd === this.next) return;
        this.queue.saw('set aside: passed');
        this.next = this.settledEnd;
        this.hasPassedAside = true;
    }

    get liveLease() {
        return this.batch?.expiresAt > this.queue.now ? this.batch.lease : null;
    }

    /* There, a failed message is retried alone, and keeps its attempt. */
    get isOfJobQueue() {
        return this.queue.options.leaseScope === 'message';
    }

    get placesTaken() {
        return this.liveLease ? 1 : 0;
    }

    get state() {
        if (this.liveLease) return 'leased';
        if (this.head >= this.log.end) return 'drained';
        return this.failures.pausedUntil > this.queue.now ? 'retry_pause' : 'ready';
    }

    /* The state with the group's hold. A retry pause hides a limit, but not a pause. */
    get heldState() {
        const { state, flow: { hold } } = this;
        return (state === 'ready' && hold) || (state === 'retry_pause' && hold?.endsWith('paused')) ? hold : state;
    }

    /* The stored messages that the end of the live lease would redeliver. */
    get leasedCount() {
        return this.liveLease ? Math.max(this.batch.end - this.head, 0) : 0;
    }

    /* Whether a batch may end before a repeated id. */
    get repeatsId() {
        const ids = this.log.messages.slice(this.head).map(({ id }) => id);
        return new Set(ids).size < ids.length;
    }

    /* Whether maxDeliveries may limit the next pop to one message. */
    get suspectsPoison() {
        return this.flow.options.maxDeliveries > 0 && this.state === 'ready' && (this.batch !== null || this.head < this.expiries.singlyUntil);
    }

    /* Returns {messages}, each with its attempt, or null if there is nothing to deliver. */
    pop(lease, parameters) {
        const { batch: size, autoAck, leaseSeconds = this.flow.options.leaseTime } = parameters;
        this.queue.saw(`pop: ${this.heldState}`);
        if (this.heldState !== 'ready') return null;
        this.passAside();
        this.hasPassedAside = false;
        const from = this.head;
        this.expired = autoAck ? [] : [...this.expired, this.batch].filter((batch) => batch?.end > from);
        if (autoAck) this.expiries = NO_EXPIRIES; // it takes no lease that could expire
        else if (this.#countExpiry(size) && !reprieve(this)) {
            this.queue.saw('maxDeliveries: message given up');
            this.#giveUp(from, this.queue.options.deadLetterQueue);
            return this.pop(lease, parameters);
        }
        const singly = from < this.expiries.singlyUntil;
        if (singly && size > 1) this.queue.saw('maxDeliveries: single delivery');
        const isJobRetry = this.isOfJobQueue && this.failures.count > 0 && this.failures.offset === from;
        const isIsolated = this.isolated?.from <= from && from < this.isolated?.end;
        const end = Math.min(from + (singly || isJobRetry || isIsolated ? 1 : size), ...this.aside.filter((offset) => offset > from));
        if (this.aside.includes(end)) this.queue.saw('set aside: batch cut');
        const wanted = this.log.messages.slice(from, end);
        const messages = wanted.slice(0, this.flow.room);
        if (messages.length < wanted.length) this.queue.saw('rateLimit: batch cut');
        const repeat = autoAck ? -1 : messages.findIndex(({ id, offset }) => this.log.copies(id, from, offset).length > 0);
        if (repeat >= 0) {
            this.queue.saw('repeated id: batch cut');
            messages.length = repeat;
        }
        this.flow.spend(messages.length);
        const attempt = !autoAck && this.lastBatch?.from === from ? this.lastBatch.attempt + 1 : 1;
        this.next = from;
        this.batch = this.lastBatch = { lease, from, end: from + messages.length, attempt, leasedAt: this.queue.now, expiresAt: this.queue.now + leaseSeconds };
        this.changedAt = this.queue.nextEvent();
        if (autoAck) this.#finish(this.batch.end);
        return { messages: messages.map((m) => ({ ...m, attempt: attempt + this.earlierExpiries(m.offset) })) };
    }

    /* Deliveries of a message that the batch's own count leaves out, because they began before it. */
    earlierExpiries(offset) {
        return this.expired.filter(({ from, end }) => from < this.batch.from && offset < end).length;
    }

    /* Returns whether the head has used up maxDeliveries. */
    #countExpiry(size) {
        const { head, batch, flow: { options: { maxDeliveries } } } = this;
        let { count, alone, singlyUntil, reprieves } = this.expiries;
        if (head !== this.expiries.head) count = alone = reprieves = 0;
        if (maxDeliveries === 0) {
            this.expiries = { ...NO_EXPIRIES, head, count: batch?.end > head ? count + 1 : count }; // a later limit starts from this count
            return false;
        }
        if (batch?.end > head) {
            if (batch.end - batch.from === 1 && (size === 1 || head < singlyUntil)) alone++;
            if (++count >= maxDeliveries) singlyUntil = Math.max(singlyUntil, batch.end);
        }
        this.expiries = { head, count, alone, singlyUntil, reprieves };
        return alone >= maxDeliveries + reprieves && head < singlyUntil;
    }

    isolateBatch() {
        if (this.batch?.end > this.next) this.isolated = { from: this.next, end: this.batch.end };
    }

    setExpiry(expiresAt) {
        this.batch = { ...this.batch, expiresAt };
    }

    #finish(next) {
        Object.assign(this, { next, batch: null, lastBatch: null, failures: NO_FAILURES, changedAt: this.queue.nextEvent() });
    }

    /* A seek, a position, a clear or a dead letter by request. */
    moveTo(next) {
        this.aside = this.aside.filter((offset) => offset >= Math.max(this.head, next));
        if (this.aside.length > 0) this.queue.saw('set aside: kept by a move');
        this.hasPassedAside = false;
        this.#finish(next);
        this.expiries = NO_EXPIRIES;
        this.expired = [];
    }

    startAnew() {
        Object.assign(this, new Cursor(this.queue, this.flow, this.log), { passed: this.passed });
        this.moveTo(this.log.start);
    }

    #release(isByNack = false) {
        this.released = { end: Math.max(this.batch?.end ?? 0, this.next), next: this.next, isByNack };
        this.batch = null;
        this.changedAt = this.queue.nextEvent();
    }

    completeBefore(next) {
        if (next <= this.next) return;
        this.next = next;
        if (next > this.failures.offset) this.failures = { ...this.failures, pausedUntil: 0 };
        if (this.batch && next >= this.batch.end) {
            this.#release();
            this.#finish(next);
        } else if (!this.batch && next >= this.released?.end) this.failures = NO_FAILURES;
    }

    /* Returns whether the message became a dead letter. */
    nack(offset, status) {
        const { retryLimit, retryScope, deadLetterQueue } = this.flow.options;
        if (status === 'dlq') return this.#giveUp(offset, true);
        if (status === 'failed') {
            const restarts = retryScope === 'message' && offset !== this.failures.offset;
            if (restarts && this.failures.count > 0) this.queue.saw('retry: count restarted for another message');
            const used = restarts ? 0 : this.failures.count;
            if (used >= retryLimit) {
                this.queue.saw(`retry: exhausted and ${deadLetterQueue ? 'dead-lettered' : 'dropped'}`);
                return this.#giveUp(offset, deadLetterQueue);
            }
            this.failures = { count: used + 1, offset, isNoted: this.isOfJobQueue, pausedUntil: this.queue.now + this.#pause(used) };
            if (this.isOfJobQueue && offset === this.next && offset > this.lastBatch?.from) this.lastBatch = { ...this.lastBatch, from: offset, attempt: 1 };
            this.lastPauseEnd = this.failures.pausedUntil;
            this.forgetDeletedFailure();
        }
        this.#release(true);
        return false;
    }

    #pause(retriesUsed) {
        const { retryDelay, retryBackoff, retryDelayMax } = this.flow.options;
        const pause = Math.min(retryDelay * retryBackoff ** retriesUsed, retryDelayMax);
        if (pause > retryDelay) this.queue.saw('retry: pause grew');
        return pause / 1000;
    }

    #giveUp(offset, asDeadLetter) {
        if (asDeadLetter) this.queue.deadLetters.add(this, offset);
        this.next = offset + 1;
        this.#release(true);
        this.#finish(offset + 1);
        return asDeadLetter;
    }

    /* By an operator's request, which releases no lease. */
    deadLetterHead() {
        this.queue.deadLetters.add(this, this.head);
        this.moveTo(this.head + 1);
    }

    /* The same for the failing message behind the head. Those before it stay open. */
    setAside(offset) {
        this.queue.deadLetters.add(this, offset);
        this.moveTo(this.settledEnd);
        this.aside = [...this.aside, offset];
        if (this.aside.length > 1) this.queue.saw('set aside: a second message');
    }

    /* The next message inherits neither the retries nor the pause of one that was deleted unconsumed. */
    forgetDeletedFailure() {
        if (this.failures.count === 0 || Math.max(this.failures.offset, this.next) >= this.log.start) return;
        this.queue.saw('retention: failed message deleted');
        this.failures = NO_FAILURES;
    }
}
