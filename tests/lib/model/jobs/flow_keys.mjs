// The model of flows: which jobs of each key are held, open and failed, and which must be released now.
import { Unspecified } from '../ack.mjs';
import { OPEN_STATES, stateOf } from './states.mjs';

const inOrder = (a, b) => a.turnAt - b.turnAt || a.pushed - b.pushed;
const hasOnlyKey = ({ flow }) => !flow.concurrency && !flow.after;
const SHORTEST_CANCEL_RECORD = 900;
// The outcomes of which a removal leaves no trace, so that a completion before a rewind decides.
const LEFT_TO_HISTORY = { skipped: ['open'], cleared: ['open', 'cancelled'] };

export class FlowKeys {
    /* {id, body, flow, state, dueAt, turnAt, pushed, endedAt, coolsUntil}. A released one has its log and offset, and `outcomes` by cursor.
     * A replay has `replay` until its release. A `replaced` one has failed, and a later member has its id.
     * The states `completed`, `replaced` and `forgotten` are final, whatever happens to the job later.
     * A rewind adds a new member, whose `rewoundFrom` says how the job had ended. */
    members = [];
    reopened = new Set(); // the keys with released replays that the walk has yet to wait for
    reopenedAhead = []; // {cursor, offset, id} of released jobs whose marks an empty pop may have passed

    constructor(queue) {
        this.queue = queue;
    }

    add({ id, body, flow, delaySeconds = 0 }) {
        const { queue } = this, turnAt = queue.now + (flow.after ? 0 : delaySeconds);
        const failures = this.inState('failed', flow.key).filter((member) => member.id === id);
        const step = flow.after && failures.find((member) => member.flow.after && member.turnAt <= turnAt);
        for (const earlier of failures) earlier.isReplaced = true;
        this.members.push({ id, body, flow, state: 'held', dueAt: queue.now + delaySeconds, turnAt,
            isDelayed: delaySeconds > 0, pushed: queue.nextEvent(), outcomes: new Map(), ...step && { turnAt: step.turnAt, pushed: step.pushed } });
    }

    /* Of one key, or of all. */
    inState(state, key) {
        return this.members.filter((member) => member.state === state && member.flow.key === (key ?? member.flow.key)).sort(inOrder);
    }

    /* The routes for jobs show these as scheduled. */
    get delayed() {
        return this.inState('held').filter((member) => !this.held.includes(member));
    }

    get held() {
        return this.inState('held').filter((member) => !hasOnlyKey(member) && member.dueAt <= this.queue.now);
    }

    /* Whether a job that only some groups have completed has lost its message, or has a cooldown that may count from then. */
    get dependsOnHistory() {
        return [...this.inState('open'), ...this.inState('failed')]
            .some(({ log, offset, flow, outcomes }) => (offset < log?.start || flow.cooldownSeconds) && [...outcomes.values()].includes('completed'));
    }

    waitsFor(member) {
        const { key, after } = member.flow;
        if (!after) return 'place';
        return after === 'completed' && this.inState('failed', key).some((other) => !other.flow.after || inOrder(other, member) < 0) ? 'failure' : 'jobs';
    }

    drop(members, isCancelled = false) {
        for (const member of members) Object.assign(member, { state: 'failed', endedAt: this.queue.now, isCancelled });
    }

    move(member, delaySeconds) {
        Object.assign(member, { dueAt: this.queue.now + delaySeconds, isMoved: true });
        if (!member.flow.after) Object.assign(member, { turnAt: member.dueAt, pushed: this.queue.nextEvent() });
    }

    /* Whether an undelayed push of its id is a duplicate of a member that has not reached the log. */
    keepsId({ state, dueAt, isDelayed, isMoved }) {
        const isInWindow = this.queue.now - dueAt < this.queue.options.dedupWindowSeconds;
        return state === 'held' ? isDelayed || isInWindow : !isDelayed && !isMoved && isInWindow;
    }

    /* The replays of one job for two groups inherit the same turn, so either may go first. */
    refuseTiedReplay({ cursor, message: { offset } }) {
        const isTied = ({ flow, replay }) => flow.after && replay?.offset === offset && replay.cursor !== cursor && replay.cursor.log === cursor.log;
        if (this.inState('held').some(isTied)) throw new Unspecified('two held replays with the same turn');
        if (this.rewinds.some(({ replay }) => replay.offset === offset && replay.cursor.log === cursor.log)) throw new Unspecified('a replay of a job that is held since a rewind');
    }

    /* Makes the replay of a dead letter a held member, if its job waits for a key. row: what the release gives the group. */
    holdsReplay({ cursor, message: { offset } }, row) {
        const { queue } = this, dead = this.#at(cursor.log, offset) ?? this.#diedAfterReplay(cursor, offset);
        if (this.inState('held').some(({ replay }) => replay?.cursor === cursor && replay.offset === offset)) return true;
        if (!dead || hasOnlyKey(dead)) return false;
        const { id, body, flow, turnAt, pushed, outcomes } = dead;
        this.members.push({ id, body, flow, state: 'held', dueAt: queue.now, outcomes, replay: { cursor, offset, row, dead },
            ...flow.after ? { turnAt, pushed } : { turnAt: queue.now, pushed: queue.nextEvent() } });
        if (offset >= cursor.log.start) cursor.rows.dropped.set(offset, queue.now);
        dead.outcomes = new Map(outcomes).set(cursor, 'cancelled'); // also if its message is gone
        dead.isReplayed = true;
        dead.isReplaced = this.#lettersOf(dead).every((letter) => letter.cursor === cursor);
        queue.saw('flow job: replayed as held');
        return true;
    }

    /* The rewound jobs that wait for their keys. */
    get rewinds() {
        return this.inState('held').filter(({ rewoundFrom }) => rewoundFrom);
    }

    holdsRewind(cursor, offset) {
        return this.rewinds.some(({ replay }) => replay.cursor === cursor && replay.offset === offset);
    }

    /* After a job cursor has moved from `before`. Returns the offsets of the rewound jobs that it has passed. */
    followMove(cursor, before) {
        const passed = this.rewinds.filter(({ replay }) => replay.cursor === cursor && replay.offset < cursor.head);
        this.#deleteHeld(passed);
        for (const { replay } of passed) cursor.rows.all.delete(replay.offset);
        if (passed.length > 0) this.queue.saw('flow job: rewound, and passed again');
        for (let offset = cursor.head; offset < before; offset++) {
            const ended = this.members.findLast((member) => member.log === cursor.log && member.offset === offset);
            if (ended && ended.state !== 'open' && !cursor.rows.all.has(offset)) this.#rewind(cursor, ended);
        }
        return passed.map(({ replay }) => replay.offset);
    }

    #rewind(cursor, ended) {
        const { queue } = this, { id, body, flow, log, offset, turnAt, pushed, outcomes } = ended;
        const rewoundFrom = ended.state === 'failed' ? 'failed' : 'completed', member = { id, body, flow, dueAt: queue.now, turnAt, pushed, outcomes, rewoundFrom };
        if (hasOnlyKey(ended)) {
            if (rewoundFrom === 'completed') this.members.push({ ...member, state: 'open', log, offset });
            return;
        }
        this.members.push({ ...member, state: 'held', replay: { cursor, offset, dead: ended } });
        cursor.rows.add(offset, { dueAt: Infinity, isMark: true });
        if (rewoundFrom === 'failed') ended.isReplaced = [...outcomes].every(([other, outcome]) => other === cursor || outcome === 'completed');
        queue.saw(`flow job: rewound after it ${rewoundFrom}`);
    }

    /* A job that was rewound after its completion does not fail. */
    clear() {
        this.#deleteHeld(this.rewinds.filter(({ rewoundFrom }) => rewoundFrom === 'completed'));
        this.drop(this.held);
    }

    /* The replays that have not been released go with their group, and the failures that they replaced count again. */
    deleteReplays(cursor) {
        this.#deleteHeld(this.members.filter(({ replay }) => replay?.cursor === cursor));
    }

    #deleteHeld(deleted) {
        this.members = this.members.filter((member) => !deleted.includes(member));
        for (const { replay: { dead }, rewoundFrom } of deleted) {
            if (rewoundFrom === 'completed' || this.members.some(({ replay }) => replay?.dead === dead)) continue;
            dead.isReplaced = false;
            if (dead.state === 'replaced' && !this.#at(dead.log, dead.offset)) dead.state = 'failed';
        }
    }

    /* Whether a look-up of the id may find a replay that has not been released. */
    hasReplay(id) {
        return this.members.some((member) => member.id === id && member.replay);
    }

    /* Whether the routes for jobs show a job with this id that was cancelled before it reached the log. */
    showsCancelled(id) {
        return this.members.some((member) => member.id === id && !member.log && this.#isShown(member));
    }

    #at(log, offset) {
        return this.members.find((member) => member.log === log && member.offset === offset && ['open', 'failed'].includes(member.state));
    }

    /* A job that was replayed for one group, and has then died in this one. */
    #diedAfterReplay(cursor, offset) {
        return this.members.findLast((member) => member.isReplayed && member.offset === offset && member.outcomes.get(cursor) === 'dead');
    }

    #lettersOf({ log, offset }) {
        return this.queue.deadLetters.letters.filter(({ cursor, message }) => cursor.log === log && message.offset === offset);
    }

    #reopen(member) {
        const { cursor: { log, rows }, offset, row, dead } = member.replay, { now } = this.queue, earlier = this.#at(log, offset);
        member.outcomes = (earlier ?? dead).outcomes; // the job may have ended in another group while its replay was held
        if (earlier) Object.assign(earlier, { state: 'replaced', coolsUntil: earlier.state === 'open' ? 0 : earlier.coolsUntil });
        rows.add(offset, { ...row, dueAt: now, copiedAt: now });
        if (offset >= rows.cursor.head) this.reopenedAhead.push({ cursor: rows.cursor, offset, id: member.id });
        Object.assign(member, { log, offset, replay: null });
        this.reopened.add(member.flow.key);
        this.observe();
    }

    /* Follows the released jobs. removedBy: what has just happened, if that ends jobs without completing them. */
    observe(removedBy) {
        const { queue } = this;
        for (const member of [...this.inState('open'), ...this.inState('failed')].filter(({ log }) => log)) {
            const cursors = queue.cursorsOn(member.log).filter(({ flow }) => !flow.isRemoved);
            member.outcomes = new Map(cursors.map((cursor) => [cursor, FlowKeys.#outcome(member, cursor, removedBy)]));
            const outcomes = [...member.outcomes.values()], failure = outcomes.find((outcome) => outcome !== 'completed');
            const state = outcomes.includes('open') ? 'open' : failure ? 'failed' : 'completed';
            if (state === member.state) continue;
            queue.saw(`flow job: ${state === 'failed' ? failure : state}${member.state === 'failed' ? ' after a failure' : ''}`);
            Object.assign(member, { state, endedAt: queue.now, coolsUntil: queue.now + (member.flow.cooldownSeconds ?? 0) });
        }
        for (const member of this.inState('failed').filter(({ isReplaced }) => isReplaced)) member.state = 'replaced';
    }

    static #outcome({ offset, outcomes, rewoundFrom }, cursor, removedBy) {
        const state = stateOf(cursor, offset), before = outcomes.get(cursor) ?? 'open';
        if (OPEN_STATES.includes(state)) return 'open';
        if (state === 'dead') return 'dead';
        if (rewoundFrom === 'completed' && !cursor.rows.all.has(offset) && !cursor.rows.dropped.has(offset)) return 'completed';
        if (state === 'cancelled' || cursor.rows.dropped.has(offset)) return 'cancelled';
        if (outcomes.size > 0 && !outcomes.has(cursor) && offset < cursor.log.start) return 'completed'; // the group came after the deletion
        const wasRewound = cursor.log === cursor.queue.jobs && cursor.rows.history.findLast((entry) => entry.offset === offset)?.outcome === 'completed';
        if (wasRewound && LEFT_TO_HISTORY[removedBy]?.includes(before)) return 'completed';
        return ['open', 'dead'].includes(before) ? removedBy ?? 'completed' : before;
    }

    /* Opens every job whose condition holds, and returns the open jobs that have yet to reach the log. */
    release() {
        this.observe();
        for (const key of new Set(this.members.map(({ flow }) => flow.key))) {
            for (let member; (member = this.#next(key));) {
                const { after, concurrency } = member.flow;
                this.queue.saw(`flow released: ${after ? `after ${after}` : concurrency ? 'into a place' : 'with only a key'}${member.hasWaited ? ', later' : ''}`);
                member.state = 'open';
                if (member.replay) this.#reopen(member);
            }
            this.#forgetFailures(key);
        }
        for (const member of this.inState('held')) member.hasWaited = true;
        return this.inState('open').filter(({ log }) => !log);
    }

    #next(key) {
        const { queue } = this, held = this.inState('held', key), due = held.filter(({ dueAt }) => dueAt <= queue.now), open = this.inState('open', key).length;
        if (due.some(hasOnlyKey)) return due.find(hasOnlyKey);
        const limited = due.find(({ flow }) => flow.concurrency);
        if (limited) {
            const cooling = this.members.filter(({ flow, state, coolsUntil }) => flow.key === key && state !== 'open' && coolsUntil > queue.now).length;
            if (open + cooling < limited.flow.concurrency) return limited;
            queue.saw(`flow held: by ${open < limited.flow.concurrency ? 'a cooldown' : 'its limit'}`);
        }
        const final = held.find(({ flow }) => flow.after);
        if (!due.includes(final)) {
            if (due.some(({ flow }) => flow.after)) queue.saw('flow held: by a delayed step');
            return undefined;
        }
        const waits = open > 0 || held.some(({ flow }) => !flow.after);
        if (!waits && this.waitsFor(final) !== 'failure') return final;
        queue.saw(`flow held: by ${waits ? 'other jobs' : 'a failure'}`);
        return undefined;
    }

    #forgetFailures(key) {
        const { now, options: { retentionEnabled, completedRetentionSeconds } } = this.queue;
        if (!retentionEnabled || !completedRetentionSeconds || [...this.inState('held', key), ...this.inState('open', key)].some(({ flow }) => flow.after)) return;
        for (const member of this.inState('failed', key).filter(({ endedAt }) => now - endedAt >= completedRetentionSeconds)) {
            if (!this.#isShown(member)) member.state = 'forgotten';
            this.queue.saw(`flow job: ${member.state === 'failed' ? 'still failed after its retention' : 'forgotten'}`);
        }
    }

    /* As dead or cancelled, by the routes for jobs. */
    #isShown(member) {
        const { queue } = this, { log, offset, isCancelled, endedAt } = member;
        const { dedupWindowSeconds, completedRetentionSeconds } = queue.options;
        if (!log) return isCancelled && queue.now - endedAt < Math.max(dedupWindowSeconds, completedRetentionSeconds, SHORTEST_CANCEL_RECORD);
        return this.#lettersOf(member).length > 0 || queue.cursorsOn(log).some((cursor) => stateOf(cursor, offset) === 'cancelled');
    }
}
