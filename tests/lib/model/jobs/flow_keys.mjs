// The model of flows: which jobs of each key are held, open and failed, and which must be released now.
import { OPEN_STATES, stateOf } from './states.mjs';

const inOrder = (a, b) => a.dueAt - b.dueAt || a.pushed - b.pushed;
const hasOnlyKey = ({ flow }) => !flow.concurrency && !flow.after;

export class FlowKeys {
    /* {id, body, flow, state, dueAt, pushed, endedAt, coolsUntil}. A released one has its log and offset, and `outcomes` by cursor.
     * The states `completed` and `forgotten` are final, whatever happens to the job later. */
    members = [];

    constructor(queue) {
        this.queue = queue;
    }

    add({ id, body, flow, delaySeconds = 0 }) {
        const { queue } = this;
        this.members.push({ id, body, flow, state: 'held', dueAt: queue.now + delaySeconds, pushed: queue.nextEvent(), outcomes: new Map() });
    }

    /* Of one key, or of all. */
    inState(state, key) {
        return this.members.filter((member) => member.state === state && member.flow.key === (key ?? member.flow.key)).sort(inOrder);
    }

    /* The routes for jobs show these as scheduled. */
    get delayed() {
        return this.inState('held').filter(hasOnlyKey);
    }

    get held() {
        return this.inState('held').filter((member) => !hasOnlyKey(member));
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

    drop(members) {
        for (const member of members) Object.assign(member, { state: 'failed', endedAt: this.queue.now });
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
    }

    static #outcome({ offset, outcomes }, cursor, removedBy) {
        const state = stateOf(cursor, offset), before = outcomes.get(cursor) ?? 'open';
        if (OPEN_STATES.includes(state)) return 'open';
        if (state === 'dead') return 'dead';
        if (state === 'cancelled' || cursor.rows.dropped.has(offset)) return 'cancelled';
        const wasRewound = cursor.log === cursor.queue.jobs && cursor.rows.history.findLast((entry) => entry.offset === offset)?.outcome === 'completed';
        if (removedBy === 'skipped' && before === 'open' && wasRewound) return 'completed';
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
        const final = due.find(({ flow }) => flow.after);
        if (!final) return undefined;
        const waits = open > 0 || held.some(({ flow }) => !flow.after);
        if (!waits && this.waitsFor(final) !== 'failure') return final;
        queue.saw(`flow held: by ${waits ? 'other jobs' : 'a failure'}`);
        return undefined;
    }

    #forgetFailures(key) {
        const { now, options: { retentionEnabled, completedRetentionSeconds } } = this.queue;
        if (!retentionEnabled || !completedRetentionSeconds || [...this.inState('held', key), ...this.inState('open', key)].some(({ flow }) => flow.after)) return;
        for (const member of this.inState('failed', key).filter(({ endedAt }) => now - endedAt >= completedRetentionSeconds)) {
            member.state = 'forgotten';
            this.queue.saw('flow job: forgotten');
        }
    }
}
