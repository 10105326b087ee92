// The model of one group on an ordered partition, with the retries and replays that step aside.
import { ack } from '../ack.mjs';
import { Cursor } from '../cursor.mjs';
import { Rows } from './rows.mjs';

/* The offset of the first plain retry, which stays in order in any mode. */
const firstRetry = (marks) => Math.min(...marks.filter(({ status, delaySeconds }) => status === 'retry' && !delaySeconds).map(({ offset }) => offset));

export class RetryCursor extends Cursor {
    rows = new Rows(this);
    retry = null; // {lease, expiresAt}: a row's lease, which holds the whole partition

    get liveLease() {
        return this.retry?.expiresAt > this.queue.now ? this.retry.lease : super.liveLease;
    }

    get ordersReplays() {
        return this.flow.options.retryMode !== 'later';
    }

    /* The message that is retrying without a row, because the partition pauses for it. */
    get pausing() {
        return this.state === 'retry_pause' ? this.log.messages[Math.max(this.head, this.failures.offset)] : undefined;
    }

    /* A retry waits until an earlier delivery has run its course. */
    get isUnderWay() {
        return this.head < this.log.end && (this.batch !== null || this.lastBatch?.from >= this.next);
    }

    /* How many messages from the head on delayedProcessing does not hold. */
    get releasedCount() {
        return this.log.messages.slice(this.head).filter(({ offset }) => !this.queue.isDelayed(this.log, offset)).length;
    }

    get hasWork() {
        return ['ready', 'drained'].includes(this.state) && this.releasedCount + this.rows.servable.length > 0;
    }

    get isClaimable() {
        return !this.flow.hold && this.hasWork;
    }

    /* As of JobCursor. The other model knows the sizes of batches. */
    deliver(lease, offset, count) {
        const { rows, queue } = this;
        // The server may have moved the cursor past a delivery whose messages are all deleted.
        const isForgotten = this.lastBatch?.end <= this.log.start && offset < this.head;
        const due = this.liveLease || (this.isUnderWay && !isForgotten) || this.state === 'retry_pause' ? [] : rows.mayGoFirst(this.releasedCount > 0, offset);
        if (due.length > 0) {
            const row = rows.due(offset, due) ?? due[0];
            queue.saw(`retry delivered: ${row.copiedAt === null ? 'again' : 'as a replay'}`);
            if (this.ordersReplays && row.copiedAt !== null && rows.inState('ready').length > 1) queue.saw('retry delivered: in the order of replays');
            if (!lease.autoAck) Object.assign(this, { retry: { lease, expiresAt: queue.now + lease.seconds }, batch: null, lastBatch: null });
            return [rows.deliver(row, lease)];
        }
        const { messages = [] } = this.pop(lease, { batch: Math.min(count, lease.size, this.releasedCount), autoAck: lease.autoAck, leaseSeconds: lease.seconds }) ?? {};
        this.retry = null;
        return messages;
    }

    /* lease: the live one. options: those of the other model's ack. */
    ack(lease, marks, options) {
        if (this.retry?.lease === lease) {
            const result = this.rows.all.has(marks[0].offset) ? this.rows.ack(lease, marks[0]) : null;
            this.release(this.next);
            return [result];
        }
        const obeyed = marks.filter(({ offset }) => offset < firstRetry(marks));
        if (this.flow.options.retryMode !== 'later' || obeyed.every(({ status }) => status === 'completed')) return ack(this, lease, marks, options);
        const dead = this.#stepAside(lease, obeyed);
        return marks.map((mark) => ({ success: true, dlq: dead.includes(mark) }));
    }

    /* The acks of a batch in a transaction that stores something. Returns false if that is rolled back, because it completes a message that comes again. */
    ackWithResult(lease, marks) {
        const undo = this.queue.savepoint();
        const comesAgain = marks.some(({ offset, status }) => status === 'completed' && offset > firstRetry(marks))
            || this.ack(lease, marks, { inTransaction: true }).some(({ redelivers }) => redelivers);
        if (!comesAgain) return true;
        undo();
        this.isolateBatch();
        this.queue.saw('transaction: result of a message that comes again');
        return false;
    }

    /* Only a completion below the first nack stands for the messages before it. Returns the marks that made dead letters. */
    #stepAside(lease, marks) {
        const firstNack = Math.min(...marks.filter(({ status }) => status !== 'completed').map(({ offset }) => offset));
        const from = Math.max(this.head, ...marks.filter(({ offset }) => offset < firstNack).map(({ offset }) => offset + 1));
        const end = Math.max(...marks.map(({ offset }) => offset + 1));
        const dead = [];
        for (let offset = from; offset < end; offset++) {
            const mark = marks.find((one) => one.offset === offset) ?? { status: 'retry' };
            if (mark.status === 'completed') continue;
            const failures = offset === this.failures.offset ? this.failures.count : 0;
            this.queue.saw(`stepped aside: ${!mark.id ? 'unnamed' : failures > 0 ? 'after failures in order' : 'nacked'}`);
            if (this.rows.settle(this.rows.add(offset, { lease, attempts: this.batch.attempt + this.earlierExpiries(offset), failures }), mark)) dead.push(mark);
        }
        this.release(end);
        return dead;
    }

    extend(lease, seconds) {
        if (this.liveLease !== lease) return 0;
        this.rows.extend(lease, seconds);
        this.setExpiry(Math.max((this.retry ?? this.batch).expiresAt, this.queue.now + seconds));
        return 1;
    }

    setExpiry(expiresAt) {
        if (this.retry) this.retry = { ...this.retry, expiresAt };
        else super.setExpiry(expiresAt);
    }

    endLease() {
        if (!this.liveLease) return false;
        this.rows.expire();
        this.setExpiry(this.queue.now);
        return true;
    }

    /* After a call has changed a row: the lease of a retry ends if its row is cancelled, or if retention has deleted it. */
    settle() {
        if (this.retry && ![...this.rows.all.values()].some(({ lease, leased }) => leased && lease === this.retry.lease)) this.release(this.next);
    }

    /* Unlike a seek, the end of a lease forgets no expired one. */
    release(next) {
        const { expired } = this;
        this.moveTo(next);
        this.expired = expired;
    }

    moveTo(next) {
        super.moveTo(next);
        this.rows.expire();
        this.retry = null;
    }
}
