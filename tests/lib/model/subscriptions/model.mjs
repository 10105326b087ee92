// The model of where groups start: by a first pop, by labels, and after a seek. Every pop takes and completes all that it can.
import { QUEUE_MODE } from '../../queen.mjs';
import { isMatch } from '../filtered/matches.mjs';

/** One group in one queue. */
class Member {
    cursors = new Map(); // the next offset, by partition; a seek of one partition leaves the others without
    soughtAt = null; // the event of the seek that has made it, until its first pop
    joined = null; // how labels have brought it, until its first pop
    hasPopped = false;
    isFiltered = false; // its first pop has named a condition
}

class ModelQueue {
    logs = new Map(); // by partition: [{id, body, at}]
    members = new Map(); // by group

    constructor(name, isLabelled) {
        Object.assign(this, { name, isLabelled });
    }

    memberOf(group) {
        if (!this.members.has(group)) this.members.set(group, new Member());
        return this.members.get(group);
    }

    /** Gives the group its missing cursors, each before the first message since the event `start`. */
    place(group, start) {
        const member = this.memberOf(group);
        for (const [partition, log] of this.logs) {
            if (!member.cursors.has(partition)) member.cursors.set(partition, log.filter(({ at }) => at < start).length);
        }
        return member;
    }

    pending(group) {
        const { cursors, isFiltered } = this.members.get(group);
        return [...cursors].flatMap(([partition, next]) => this.logs.get(partition).slice(next)).filter((message) => !isFiltered || isMatch(message));
    }
}

export class SubscriptionModel {
    events = 0;
    queues = new Map(); // by name
    labelStarts = new Map(); // by group: the event from which it wants the messages of the namespace
    seen = []; // names of the cases that occurred, for coverage.mjs

    /** A queue's name gives it the namespace if it begins with it. */
    constructor(namespace) {
        this.namespace = namespace;
    }

    startOf(mode) {
        return mode === 'new' ? ++this.events : 0;
    }

    /** Creates the queue if it is missing. */
    queueOf(name) {
        if (!this.queues.has(name)) this.queues.set(name, new ModelQueue(name, name.startsWith(`${this.namespace}.`)));
        return this.queues.get(name);
    }

    join(queue, how) {
        for (const [group, start] of queue.isLabelled ? this.labelStarts : []) {
            if (!queue.members.has(group)) queue.place(group, start).joined = how;
        }
    }

    push(name, partition, id) {
        const isNew = !this.queues.has(name), queue = this.queueOf(name);
        if (!queue.logs.has(partition)) {
            queue.logs.set(partition, []);
            for (const { cursors } of queue.members.values()) cursors.set(partition, 0);
        }
        queue.logs.get(partition).push({ id, body: id, at: ++this.events });
        if (isNew) this.join(queue, 'a push');
    }

    label(name, isLabelled) {
        const known = this.queues.get(name), queue = this.queueOf(name), changes = known?.isLabelled !== isLabelled;
        queue.isLabelled = isLabelled;
        if (changes) this.join(queue, known ? 'a new label' : 'configure');
    }

    /** Gives the group a condition, unless it has read without one. Returns whether it has one now. */
    filter(queue, group) {
        const member = queue.memberOf(group);
        if (member.hasPopped) return member.isFiltered;
        this.seen.push(`filtered: first pop ${member.soughtAt ? 'after a seek' : member.joined ? 'after labels' : 'of an unknown group'}`);
        member.isFiltered = true;
        return true;
    }

    /** Returns the ids that the pop delivers from one queue. */
    pop(queue, group, mode) {
        const { soughtAt, joined } = queue.memberOf(group);
        const member = queue.place(group, mode === 'new' && soughtAt ? soughtAt : this.startOf(mode));
        const ids = queue.pending(group).map(({ id }) => id);
        if (ids.length > 0 && mode === 'new' && joined) this.seen.push(`first pop with new: after ${joined}`);
        if (ids.length > 0 && soughtAt) this.seen.push(`first pop with ${mode}: after a seek`);
        for (const [partition, log] of queue.logs) member.cursors.set(partition, log.length);
        Object.assign(member, { soughtAt: null, joined: null, hasPopped: true });
        return ids;
    }

    popByLabels(group, mode) {
        if (group !== QUEUE_MODE && !this.labelStarts.has(group)) this.labelStarts.set(group, this.startOf(mode));
        const labelled = [...this.queues.values()].filter(({ isLabelled }) => isLabelled);
        if (labelled.some((queue) => queue.members.get(group)?.isFiltered && queue.pending(group).length > 0)) this.seen.push('filtered: pop by labels');
        return labelled.flatMap((queue) => this.pop(queue, group, mode));
    }

    /** Returns whether the seek has created the group. */
    seek(queue, group, partitions, toEnd) {
        const isNew = !queue.members.has(group), member = queue.memberOf(group);
        if (isNew) member.soughtAt = ++this.events;
        if (member.isFiltered) this.seen.push(`filtered: seek to the ${toEnd ? 'end' : 'start'}`);
        for (const partition of partitions) member.cursors.set(partition, toEnd ? queue.logs.get(partition).length : 0);
        return isNew;
    }

    deleteGroup(group) {
        if (this.labelStarts.delete(group)) this.seen.push('group deleted: with its labels');
        for (const { members } of this.queues.values()) members.delete(group);
    }
}
