// The model of a queue in which one group is filtered.
import { countMoves, Cursor } from '../cursor.mjs';
import { QueueModel } from '../queue.mjs';
import { GROUPS } from '../tenant.mjs';
import { Matches } from './matches.mjs';

export const FILTERED = GROUPS[1];

export class FilteredQueueModel extends QueueModel {
    beganAsNew = false; // the filtered group

    constructor(partitions, groups, options) {
        super(partitions, groups, options);
        this.filtered = this.flows.find(({ group }) => group === FILTERED);
        this.cursors = this.cursors.map((cursor) => (cursor.flow === this.filtered ? new Cursor(this, cursor.flow, new Matches(cursor.log)) : cursor));
    }

    pass(seconds) {
        const { expiredUnread } = this.filtered;
        super.pass(seconds);
        if (this.filtered.expiredUnread > expiredUnread) this.saw('filtered: matches expired unread');
    }

    /** The counts assume that the group would begin again as it did before. They leave out the matches that it has never judged. */
    removeGroup(flow) {
        if (flow !== this.filtered) return super.removeGroup(flow);
        const cursors = this.cursorsOf(FILTERED);
        const toEnd = countMoves(cursors, ({ log }) => log.end), toStart = super.removeGroup(flow);
        const counts = this.beganAsNew ? toEnd : toStart;
        if (!this.beganAsNew && cursors.some(({ log }) => log.mayBeUnjudged(log.start))) delete counts.redelivered;
        for (const { log } of cursors) log.judgedFrom = 0;
        this.beganAsNew = false;
        return counts;
    }

    /** The partition starts again from offset 0. Returns what the answer must count. */
    erase(log) {
        const kept = this.deadLetters.letters.filter(({ cursor }) => cursor.log.source !== log);
        const counts = { messages: log.end - log.start, deadLetters: this.deadLetters.letters.length - kept.length };
        this.deadLetters.letters = kept;
        if (this.schedule?.log === log) this.schedule = null;
        Object.assign(log, { messages: [], start: 0, emptiedAt: 0 });
        for (const cursor of this.cursorsOn(log)) {
            if (cursor.group === FILTERED) cursor.log.judgedFrom = 0;
            cursor.passed = [];
            cursor.startAnew();
        }
        return counts;
    }
}
