// The model of one group on the job partition.
import { Rows } from './rows.mjs';

export class JobCursor {
    next = 0; // the first offset that was not handed out
    movedFrom = 0; // the furthest place from which it was moved

    constructor(queue, flow, log) {
        Object.assign(this, { queue, flow, log, group: flow.group, name: `${flow.group}/jobs` });
        this.rows = new Rows(this);
    }

    get head() {
        return Math.max(this.next, this.log.start);
    }

    get fresh() {
        return this.log.messages.slice(this.head).filter(({ offset }) => !this.rows.all.has(offset));
    }

    get placesTaken() {
        return this.rows.inState('running').length;
    }

    /* The new jobs that delayedProcessing does not hold. */
    get released() {
        return this.fresh.filter(({ offset }) => !this.queue.isDelayed(this.log, offset));
    }

    get hasWork() {
        return this.released.length + this.rows.inState('ready').length > 0;
    }

    get isClaimable() {
        return !this.flow.hold && this.hasWork;
    }

    /* What a pop may deliver that began with `offset` and had `count` messages. */
    deliver(lease, offset, count) {
        const { rows, flow, released: fresh, queue } = this;
        const unstarted = rows.nextUnstarted(offset);
        if (unstarted) {
            queue.saw('job delivered: after it was given back');
            return [rows.deliver(unstarted, lease)];
        }
        const due = rows.mayGoFirst(fresh.length > 0, offset), row = rows.due(offset, due) ?? due[0];
        if (row) {
            queue.saw(`job delivered: ${row.copiedAt === null ? 'again' : 'as a replay'}`);
            return [rows.deliver(row, lease)];
        }
        const wanted = fresh.slice(0, lease.size ?? count), jobs = wanted.slice(0, Math.min(flow.places, flow.room));
        if (jobs.length < wanted.length) queue.saw('job delivered: cut by a limit');
        if (jobs.length > 0) this.next = jobs.at(-1).offset + 1;
        lease.renews = lease.size === undefined;
        return jobs.map((job) => rows.deliver(rows.add(job.offset), lease, jobs.length === 1));
    }

    ack(lease, marks) {
        return marks.map((mark) => this.rows.ack(lease, mark));
    }

    extend(lease, seconds) {
        return this.rows.extend(lease, seconds);
    }

    endLease() {
        return this.rows.expire() > 0;
    }

    moveTo(next) {
        this.movedFrom = Math.max(this.movedFrom, this.next);
        this.next = next;
    }

    startAnew() {
        this.moveTo(this.log.start);
    }
}
