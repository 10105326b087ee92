// The model of a queue with jobs: the job partition, the ordered Default beside it, and a named partition.
import { Unspecified } from '../ack.mjs';
import { QueueModel } from '../queue.mjs';
import { JobCursor } from './job_cursor.mjs';
import { RetryCursor } from './retry_cursor.mjs';

export class JobQueueModel extends QueueModel {
    scheduled = null; // the one delayed message: {log, id, body}
    keyed = null; // the newest job with the uniqueKey
    ticked = null; // that of the schedule

    constructor(groups, options) {
        super(['Default', 'Default', 'named'], groups, options);
        [this.jobs, this.ordered, this.named] = this.logs;
        this.cursors = this.flows.flatMap((flow) => this.logs.map((log) => new (log === this.jobs ? JobCursor : RetryCursor)(this, flow, log)));
    }

    /* Where a message for this log's partition name goes now. */
    target(log) {
        if (log === this.named) return log;
        return this.options.leaseScope === 'message' ? this.jobs : this.ordered;
    }

    /* The job partition continues the offsets of the ordered Default. */
    beginJobs() {
        this.jobs.messages.push(...this.ordered.messages);
        this.jobs.start = this.jobs.end;
    }

    fire() {
        const { log, id, body } = this.scheduled;
        this.target(log).appendSegment([{ id, body }]);
        this.scheduled = null;
    }

    /* targetOf: a cursor's new position; null for the end, which leaves the group nothing to do. */
    seek(cursors, targetOf) {
        if (targetOf && cursors.some(({ rows, head }) => rows.all.has(head))) throw new Unspecified('a row that an empty pop may have passed');
        for (const cursor of cursors) {
            const next = targetOf?.(cursor) ?? cursor.log.end;
            const returns = ({ offset, dueAt }) => offset >= next && offset < cursor.next && !(dueAt === Infinity && cursor instanceof JobCursor);
            if (cursor.rows.remove(targetOf ? returns : ({ dueAt }) => dueAt !== Infinity) > 0) this.saw('seek: rows deleted');
            if (cursor.rows.all.size > 0) this.saw('seek: rows kept');
            cursor.moveTo(next);
            cursor.rows.lastTurn = null;
            cursor.overtaken = 0;
        }
    }

    /* named: the transaction's lease, or null. A position that follows a consumer's own job completes its jobs up to there. Any other is a seek. */
    position(cursor, next, named) {
        const { rows } = cursor, row = cursor instanceof JobCursor ? rows.all.get(next - 1) : undefined;
        if (!row?.leased || !(named ? row.lease === named : rows.stateOf(row) === 'running' && row.attempts === row.failures + 1)) {
            this.seek([cursor], () => next);
            this.saw(`position: seek ${row?.leased ? `after ${named ? 'the job of another' : 'an expired'}` : 'without a'} lease`);
            return;
        }
        for (const { offset, id } of rows.heldBy(row.lease).filter((job) => job.offset < next)) rows.ack(null, { offset, id, status: 'completed' });
        this.saw(`position: completes under ${named ? 'a named' : 'an unnamed'} lease`);
    }

    clear(logs) {
        const cursors = logs.flatMap((log) => this.cursorsOn(log));
        if (cursors.some(({ log, batch }) => batch && log.start === log.end)) throw new Unspecified('a clear of an empty partition with a lease');
        if (cursors.some(({ rows }) => rows.all.size > 0)) this.saw('clear: rows deleted');
        for (const log of logs) log.start = log.end;
        for (const { rows } of cursors) rows.remove(() => true);
        this.seek(cursors, null);
    }

    removeGroup(flow) {
        for (const cursor of this.cursorsOf(flow.group)) {
            if (cursor.rows.remove(() => true) > 0) this.saw('remove group: rows deleted');
            cursor.startAnew();
            cursor.rows.history = [];
            cursor.rows.lastTurn = null;
        }
        flow.spent = [];
    }

    /* With onlyFailedGroup. If the group has the message open, that row stands for the copy. */
    replay(letters) {
        if (letters.some(({ cursor, message }) => message.offset >= cursor.head)) throw new Unspecified('a replay ahead of its cursor');
        for (const { cursor: { rows }, message: { offset } } of letters) {
            if ((rows.all.get(offset)?.dueAt ?? Infinity) === Infinity) rows.add(offset, { id: undefined, dueAt: this.now, copiedAt: this.now });
        }
        this.deadLetters.letters = this.deadLetters.letters.filter((letter) => !letters.includes(letter));
    }

    pass(seconds) {
        this.now += seconds;
        for (const log of this.logs) {
            const { start } = log, cursors = this.cursorsOn(log);
            log.applyRetention(Math.min(...cursors.flatMap(({ next, rows }) => [next, rows.firstOpen])));
            for (const cursor of cursors) {
                cursor.rows.applyRetention(start);
                cursor.forgetDeletedFailure?.();
            }
        }
    }
}
