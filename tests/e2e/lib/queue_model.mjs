// What one queue must answer, as plain data and rules. It knows nothing of HTTP or time.
import { ERROR_COMMITTED, ERROR_LEASE, ERROR_UNRESOLVABLE } from './queen.mjs';

const refused = (error) => ({ success: false, error, leaseReleased: false, dlq: false, noop: false });

export class QueueModel {
    constructor({ partitions, groups, retryLimit, keepsDeadLetters }) {
        Object.assign(this, { retryLimit, keepsDeadLetters });
        this.logs = Object.fromEntries(partitions.map((partition) => [partition, []])); // transaction ids by offset
        this.deadLetters = [];
        // next: the first offset that is not consumed. lease: {end (exclusive), live}, also kept after expiry.
        this.cursors = groups.flatMap((group) => partitions.map((partition) => (
            { group, partition, next: 0, lease: null, failures: 0, attempt: null })));
    }

    push(partition, id) {
        if (this.logs[partition].includes(id)) return 'duplicate';
        this.logs[partition].push(id);
        return 'queued';
    }

    claimable(cursor) {
        return !cursor.lease?.live && cursor.next < this.logs[cursor.partition].length;
    }

    pop(cursor, batch, autoAck) {
        const ids = this.logs[cursor.partition].slice(cursor.next, cursor.next + batch);
        const attempt = !autoAck && cursor.attempt?.from === cursor.next ? cursor.attempt.count + 1 : 1;
        cursor.attempt = { from: cursor.next, count: attempt };
        cursor.lease = { end: cursor.next + ids.length, live: true };
        if (autoAck) this.moveTo(cursor, cursor.lease.end);
        return { ids, attempt };
    }

    moveTo(cursor, next) {
        Object.assign(cursor, { next, lease: null, failures: 0, attempt: null });
    }

    /* marks: [{id, status}], each id once. lease: the one that the ack names, or null for the live one. One result per mark. */
    ack(cursor, lease, marks) {
        if (lease && !(lease === cursor.lease && lease.live)) return marks.map(() => refused(ERROR_LEASE));
        const log = this.logs[cursor.partition];
        const start = cursor.next;
        const { end } = cursor.lease;
        const placed = marks.map((mark) => ({ ...mark, offset: log.indexOf(mark.id) }));
        const open = placed.filter(({ offset }) => offset >= start && offset < end).sort((a, b) => a.offset - b.offset);
        const deadLetter = this.#apply(cursor, open);
        return placed.map((mark) => {
            if (mark.offset < 0 || mark.offset >= end) return refused(ERROR_UNRESOLVABLE);
            if (mark.offset < start && mark.status !== 'completed') return refused(ERROR_COMMITTED);
            return { success: true, error: null, leaseReleased: !cursor.lease, dlq: mark === deadLetter, noop: mark.offset < start };
        });
    }

    /* Completions count up to the first nack, which ends the lease. Returns the mark that became a dead letter. */
    #apply(cursor, marks) {
        for (const mark of marks) {
            if (mark.status !== 'completed') return this.#nack(cursor, mark);
            cursor.next = mark.offset + 1;
        }
        if (cursor.next >= cursor.lease.end) this.moveTo(cursor, cursor.next);
        return null;
    }

    #nack(cursor, mark) {
        cursor.lease = null;
        if (mark.status === 'retry') return null;
        if (mark.status === 'failed' && cursor.failures++ < this.retryLimit) return null;
        this.moveTo(cursor, mark.offset + 1);
        if (mark.status === 'failed' && !this.keepsDeadLetters) return null;
        this.deadLetters.push([cursor.group, cursor.partition, mark.id]);
        return mark;
    }

    /* All or nothing. Returns 'committed' or the reason for the rollback. */
    transaction(pushes, acks) {
        if (pushes.some(({ partition, id }) => this.logs[partition].includes(id))) return 'duplicate';
        const saved = { cursors: this.cursors.map((cursor) => ({ ...cursor })), deadLetters: [...this.deadLetters] };
        const results = acks.flatMap(({ cursor, lease, marks }) => this.ack(cursor, lease, marks));
        if (results.some(({ error }) => error === ERROR_LEASE || error === ERROR_UNRESOLVABLE)) {
            this.cursors.forEach((cursor, i) => Object.assign(cursor, saved.cursors[i]));
            this.deadLetters = saved.deadLetters;
            return 'ack_rejected';
        }
        for (const { partition, id } of pushes) this.push(partition, id);
        return 'committed';
    }
}
