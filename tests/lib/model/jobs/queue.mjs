// The model of a queue with jobs: the job partition, the ordered Default beside it, and a named partition.
import { Unspecified } from '../ack.mjs';
import { QueueModel } from '../queue.mjs';
import { FlowKeys } from './flow_keys.mjs';
import { JobCursor } from './job_cursor.mjs';
import { Ledger } from './ledger.mjs';
import { RetryCursor } from './retry_cursor.mjs';

export class JobQueueModel extends QueueModel {
    scheduled = null; // the one delayed message: {log, id, body}
    keyed = null; // the newest job with the uniqueKey
    ticked = null; // that of the schedule
    firstJob = 0; // the first offset of the job partition
    ledger = new Ledger(this);
    keys = new FlowKeys(this);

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

    get ageLimit() {
        const { maxWaitTimeSeconds, retentionEnabled, retentionSeconds } = this.options;
        return Math.min(maxWaitTimeSeconds || Infinity, (retentionEnabled && retentionSeconds) || Infinity);
    }

    /* Whether delayedProcessing holds this message. */
    isDelayed(log, offset) {
        return log.age(offset) < (this.options.delayedProcessing ?? 0);
    }

    /* What maxSize counts lies between the open messages of the slowest group, and those of the slowest on each partition with all rows. */
    get size() {
        const sum = (list, count) => list.reduce((total, one) => total + count(one), 0);
        const rowsOf = ({ rows }) => rows.inState('ready', 'running', 'retrying').length, ahead = ({ log, head }) => log.end - head;
        return {
            least: Math.max(...this.flows.map(({ group }) => sum(this.cursorsOf(group), (cursor) => rowsOf(cursor) + (cursor.fresh?.length ?? ahead(cursor))))),
            most: sum(this.logs, (log) => Math.max(...this.cursorsOn(log).map(ahead))) + sum(this.cursors, rowsOf),
        };
    }

    push(items) {
        const statuses = super.push(items);
        for (const { log, id } of items.filter((_, i) => statuses[i] === 'queued')) this.ledger.accept(log, log.copies(id).at(-1), id);
        return statuses;
    }

    /* The job partition continues the offsets of the ordered Default. */
    beginJobs() {
        this.jobs.messages.push(...this.ordered.messages);
        this.firstJob = this.jobs.start = this.jobs.end;
    }

    fire() {
        const { log, id, body } = this.scheduled;
        this.push([{ log: this.target(log), id, body }]);
        this.scheduled = null;
    }

    /* targetOf: a cursor's new position; null for the end, which leaves the group nothing to do. outcome: of the jobs of flows that it passes. */
    seek(cursors, targetOf, outcome = 'skipped') {
        // In another group too: the model does not open the replaced job again.
        const isAffected = ({ replay, rewoundFrom }) => cursors.some((cursor) => cursor.log === replay?.cursor.log && !(rewoundFrom && cursor === replay.cursor));
        if (this.keys.held.some(isAffected)) throw new Unspecified('a seek while a replay is held');
        if (targetOf && cursors.some(({ rows, head }) => rows.all.has(head))) throw new Unspecified('a row that an empty pop may have passed');
        for (const cursor of cursors) {
            const next = targetOf?.(cursor) ?? cursor.log.end;
            const returns = ({ offset, dueAt }) => offset >= next && offset < cursor.next && !(dueAt === Infinity && cursor instanceof JobCursor);
            this.#rewindLetters(cursor, next, !targetOf);
            if (cursor.rows.remove(targetOf ? returns : ({ dueAt }) => dueAt !== Infinity) > 0) this.saw('seek: rows deleted');
            if (cursor.rows.all.size > 0) this.saw('seek: rows kept');
            for (const offset of cursor.rows.dropped.keys()) if (offset >= next) cursor.rows.dropped.delete(offset);
            const before = cursor.next;
            cursor.moveTo(next);
            const passed = cursor instanceof JobCursor ? this.keys.followMove(cursor, before) : [];
            this.deadLetters.letters = this.deadLetters.letters.map((letter) => (
                letter.cursor === cursor && passed.includes(letter.message.offset) ? { ...letter, rewound: false } : letter));
            Object.assign(cursor.rows, { lastTurn: null, paidUpTo: 0 });
            cursor.overtaken = 0;
        }
        this.keys.observe(outcome);
    }

    /* The dead letters that a move to `next` will deliver again become rewound, and those that it skips count again. */
    #rewindLetters(cursor, next, dropsRows) {
        for (const { message } of this.deadLetters.letters) this.settleLetters({ cursor, offset: message.offset, bySeek: true });
        const hasJobs = cursor instanceof JobCursor || this.options.leaseScope === 'message';
        this.deadLetters.letters = this.deadLetters.letters.map((letter) => {
            const { offset } = letter.message;
            if (letter.cursor !== cursor) return letter;
            if (offset < next) return { ...letter, rewound: letter.rewound && !dropsRows && cursor.rows.all.has(offset) };
            return { ...letter, rewound: letter.rewound || (hasJobs && offset >= cursor.log.start && offset < cursor.next) };
        });
    }

    /* A rewound dead letter goes once its job has ended, and counts again if its message was deleted first.
     * acked: the one job that an ack or cancel has ended, or that a seek examines; without it, all that the keeper finds. */
    settleLetters(acked) {
        this.deadLetters.letters = this.deadLetters.letters.flatMap((letter) => {
            const { cursor, message: { offset }, rewound } = letter, row = cursor.rows.all.get(offset);
            if (!rewound || (acked && (acked.cursor !== cursor || acked.offset !== offset))) return [letter];
            if (this.keys.holdsRewind(cursor, offset) || (row ? row.dueAt !== Infinity : offset >= cursor.head)) return [letter];
            if ((!acked || acked.bySeek) && !row && offset < cursor.log.start) return [{ ...letter, rewound: false }];
            this.saw('seek: dead job ended');
            return [];
        });
    }

    /* named: the transaction's lease, or null. A position that follows a running job, or one of that lease, completes its lease's jobs up to there. Any other is a seek. */
    position(cursor, next, named) {
        const { rows } = cursor, row = cursor instanceof JobCursor ? rows.all.get(next - 1) : undefined;
        if (!row?.leased || !((named && row.lease === named) || rows.stateOf(row) === 'running')) {
            this.seek([cursor], () => next, 'completed');
            this.saw(`position: seek ${row?.leased ? 'after an expired' : 'without a'} lease`);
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
        for (const { rows } of cursors) {
            rows.remove(() => true);
            rows.dropped.clear();
        }
        for (const entry of cursors.flatMap(({ rows }) => rows.history)) entry.cleared = true;
        if (logs.includes(this.jobs)) this.keys.clear();
        this.keys.observe('cleared');
        this.seek(cursors, null);
    }

    removeGroup(flow) {
        for (const cursor of this.cursorsOf(flow.group)) {
            if (cursor.rows.remove(() => true) > 0) this.saw('remove group: rows deleted');
            this.deadLetters.letters = this.deadLetters.letters.map((letter) => (letter.cursor !== cursor ? letter
                : { ...letter, rewound: cursor instanceof JobCursor && letter.message.offset >= cursor.log.start }));
            this.keys.deleteReplays(cursor);
            cursor.startAnew();
            cursor.rows.history = [];
            cursor.rows.dropped.clear();
            Object.assign(cursor.rows, { lastTurn: null, paidUpTo: 0 });
        }
        Object.assign(flow, { spent: [], expiredUnread: 0, own: {}, isRemoved: true });
    }

    /* With onlyFailedGroup. If the group has the message open, that row stands for the copy. */
    replay(letters, keepsIds) {
        if (letters.some(({ cursor, message }) => message.offset >= cursor.head)) throw new Unspecified('a replay ahead of its cursor');
        for (const letter of letters) this.keys.refuseTiedReplay(letter);
        for (const cursor of this.cursors.filter(({ ordersReplays }) => ordersReplays)) {
            cursor.rows.refuseMixedOrder(letters.filter((letter) => letter.cursor === cursor).length);
        }
        for (const letter of [...letters].sort((a, b) => a.message.offset - b.message.offset)) {
            const { cursor: { rows }, message: { offset } } = letter;
            const row = keepsIds ? {} : { id: undefined };
            if (!keepsIds) rows.renamed.add(offset);
            if (rows.all.get(offset)?.dueAt < Infinity || this.keys.holdsReplay(letter, row)) continue;
            rows.add(offset, { ...row, dueAt: this.now, copiedAt: this.now });
            letter.cursor.settle?.();
        }
        this.deadLetters.letters = this.deadLetters.letters.filter((letter) => !letters.includes(letter));
    }

    /* The dead job keeps its id. */
    runDead({ cursor, message: { offset } }) {
        this.keys.refuseTiedReplay({ cursor, message: { offset } });
        if (!this.keys.holdsReplay({ cursor, message: { offset } })) cursor.rows.add(offset, { dueAt: this.now, copiedAt: this.now });
        this.deadLetters.letters = this.deadLetters.letters.filter((letter) => letter.cursor !== cursor || letter.message.offset !== offset);
    }

    pendingOf({ head, log, rows }) {
        const withoutRow = log.messages.slice(head).filter(({ offset }) => !rows.all.has(offset));
        return withoutRow.length + rows.inState('ready', 'running', 'retrying').length;
    }

    applyRetention() {
        // Twice, because an age limit may delete the open job that held back completedRetentionSeconds.
        for (const log of [...this.logs, ...this.logs]) {
            const { start } = log, cursors = this.cursorsOn(log);
            log.applyRetention(Math.min(...cursors.flatMap(({ next, rows }) => [next, rows.firstOpen])));
            for (const cursor of cursors) {
                cursor.rows.applyRetention(start);
                cursor.forgetDeletedFailure?.();
            }
        }
        this.settleLetters();
        this.keys.observe('too old');
    }
}
