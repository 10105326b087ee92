// The model of one tenant's queue: what it must answer, as plain data and rules. It knows nothing of HTTP or tables.
import { Unspecified } from './ack.mjs';
import { countMoves, Cursor } from './cursor.mjs';
import { DeadLetters } from './dead_letters.mjs';
import { Flow } from './flow.mjs';
import { Log } from './log.mjs';

export class QueueModel {
    now = 0; // seconds
    events = 0; // orders what happens within one value of `now`
    counter = 0; // a key that transactions increment
    seen = []; // names of the cases that occurred, for coverage.mjs
    deadLetters = new DeadLetters(this);
    schedule = null;

    /* options: those of the configure route. */
    constructor(partitions, groups, options) {
        this.options = options;
        this.logs = partitions.map((name) => new Log(this, name));
        this.flows = groups.map((group) => new Flow(this, group));
        this.cursors = this.flows.flatMap((flow) => this.logs.map((log) => new Cursor(this, flow, log)));
    }

    saw(name) {
        this.seen.push(name);
    }

    nextEvent() {
        return ++this.events;
    }

    /* race: the event numbers {from, to} of concurrent pops, which the server may serve in any order. */
    newLease(race) {
        return { grantedAt: this.nextEvent(), race };
    }

    heldBy(lease) {
        return this.cursors.filter((cursor) => cursor.liveLease === lease);
    }

    cursorsOn(log) {
        return this.cursors.filter((cursor) => cursor.log.source === log);
    }

    cursorsOf(group) {
        return this.cursors.filter((cursor) => cursor.group === group);
    }

    /* Returns a function that undoes all acks from now on. */
    savepoint() {
        const saved = [...this.cursors, this.deadLetters].map((part) => [part, { ...part }]);
        const seen = this.seen.length;
        return () => {
            for (const [part, copy] of saved) Object.assign(part, copy);
            this.seen.length = seen;
        };
    }

    /* items: [{log, id, body}]. Returns their statuses. */
    push(items) {
        const fresh = items.filter(({ log, id }, i) => !log.isDuplicate(id) && i === items.findIndex((item) => item.log === log && item.id === id));
        if (fresh.length < items.length) this.saw('push: duplicate');
        if (fresh.some(({ log, id }) => log.copies(id).length > 0)) {
            this.saw(`push: same id ${this.options.dedupWindowSeconds > 0 ? 'after the window' : 'with dedup off'}`);
        }
        for (const log of this.logs) log.appendSegment(fresh.filter((item) => item.log === log).map(({ id, body }) => ({ id, body })));
        return items.map((item) => (fresh.includes(item) ? 'queued' : 'duplicate'));
    }

    /* Returns the number of renewed batches. */
    extend(lease, seconds) {
        const cursors = this.heldBy(lease);
        for (const cursor of cursors) cursor.setExpiry(Math.max(cursor.batch.expiresAt, this.now + seconds));
        this.saw(`extend: ${cursors.length > 0 ? 'renewed' : 'too late'}`);
        return cursors.length;
    }

    /* skipped: the messages that the slowest group of each partition had yet to complete. */
    clear(logs) {
        if (logs.flatMap((log) => this.cursorsOn(log)).some(({ log, next, batch }) => log.start === log.end && (batch || next !== log.end))) {
            throw new Unspecified('a clear of an empty partition, whose cursors move only until it comes to rest');
        }
        const counts = { cleared: 0, skipped: 0, redelivered: 0 };
        for (const log of logs) {
            counts.cleared += log.end - log.start;
            counts.skipped += Math.max(...this.cursorsOn(log).map((cursor) => this.#unfinishedIn(cursor.log)));
            log.start = log.emptiedAt = log.end;
            for (const cursor of this.cursorsOn(log)) cursor.moveTo(cursor.log.end);
        }
        return counts;
    }

    #unfinishedIn(log) {
        const cursors = this.cursors.filter((cursor) => cursor.log === log);
        return log.messages.filter(({ offset }) => cursors.some(({ head, aside }) => offset >= head && !aside.includes(offset))).length;
    }

    /* The group starts anew at its next pop. Only its pause stays. */
    removeGroup(flow) {
        const cursors = this.cursorsOf(flow.group);
        const counts = countMoves(cursors, ({ log }) => log.start);
        for (const cursor of cursors) {
            counts.redelivered += cursor.asideBefore(Infinity);
            cursor.startAnew();
        }
        Object.assign(flow, { spent: [], expiredUnread: 0, own: {} });
        return counts;
    }

    /* The messages that the cursor's group has yet to finish. */
    pendingOf(cursor) {
        return Math.max(cursor.log.end - cursor.head, 0) - cursor.asideBefore(Infinity);
    }

    pass(seconds) {
        this.expire(() => {
            this.now += seconds;
            this.applyRetention();
        });
    }

    /* Whatever stops being pending through the change has expired unread. */
    expire(change) {
        const before = this.cursors.map((cursor) => this.pendingOf(cursor));
        change();
        this.cursors.forEach((cursor, i) => {
            const lost = before[i] - this.pendingOf(cursor);
            if (lost === 0 || cursor.flow.isRemoved) return;
            cursor.flow.expiredUnread += lost;
            this.saw('retention: expired unread');
        });
    }

    applyRetention() {
        const consumed = ({ log, settledEnd }) => log.toQueue(Math.max(settledEnd, log.start));
        for (const log of this.logs) log.applyRetention(Math.min(...this.cursorsOn(log).map(consumed)));
        for (const cursor of this.cursors) cursor.forgetDeletedFailure();
    }
}
