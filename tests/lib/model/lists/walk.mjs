// Seeded random walks over several queues with limits, on two hosts, with pops of lists and namespaces.
// No hours pass, because the hosts' ready boards would not see them. Where the server may choose, the model follows it,
// so a repeated walk can take other steps.
import { keepPolls } from '../../far_host.mjs';
import { random } from '../../random.mjs';
import { Tenant } from '../tenant.mjs';
import { stepNames, takeStep, TENANT_HEADERS, together } from '../walk.mjs';
import { CHANGES, configure } from './changes.mjs';
import { allEntries, listOf, someNamespace } from './pops.mjs';
import { KINDS, ListedQueue, QueuesModel } from './queues.mjs';
import * as steps from './steps.mjs';

export const LIST_WEIGHTS = { change: 40, popAtOnce: 15, ackWithNext: 25, pollOnce: 12, pollForMore: 25, pollTogether: 6, keepUp: 14, pollForExpiry: 5 };
const STEPS_IN_ROUND = 20; // the walks meet after each round, so that the hosts come to rest while a poll is overdue
const FALLBACK_IS_OFF_MS = 60000;

class ListWalk {
    steps = 0;
    hours = 0;
    failure = null;

    /**
     * @param {import('../../queen.mjs').Queen[]} hosts
     * @param {number} seed
     * @param {number} fallbackMs
     */
    constructor(hosts, seed, fallbackMs) {
        Object.assign(this, { hosts, seed, fallbackMs, random: random(seed) });
        this.host = this.random.below(hosts.length);
        this.staysOnHost = seed % 4 === 0; // so the order of every list is certain
        const [name, headers] = this.random.pick(Object.entries(TENANT_HEADERS));
        const kinds = [...Object.keys(KINDS), this.random.pick(['ordered', 'jobs'])];
        this.t = new Tenant(this, name, headers, new QueuesModel(kinds.map((kind, i) => new ListedQueue(`list${seed}.${kind}${i}`, kind))));
    }

    someHost() {
        return this.staysOnHost ? this.host : this.random.below(this.hosts.length);
    }

    /** The first pop must subscribe to every entry, although the first has work. The second spans queues. */
    async start() {
        const { t } = this, entries = allEntries(t);
        for (const queue of t.model.queues) await configure(t, queue, queue.options);
        for (const entry of entries) await CHANGES.push(t, entry);
        await steps.popAtOnce(t, listOf(entries));
        await CHANGES.limit(t, this.random.pick(entries));
        await steps.popAtOnce(t, someNamespace(t, false, { batch: 50, partitions: 4 }));
    }

    async continueTo(count) {
        const names = stepNames(LIST_WEIGHTS);
        while (this.steps < count) {
            this.steps++;
            if (this.random.chance(0.3)) this.host = this.someHost();
            await takeStep(this.t, this.random.pick(names), steps);
        }
    }
}

/** Returns each walk's first failure, and the cases that occurred. fallbackMs: the hosts' QUEEN_FALLBACK_POLL_MS. */
export async function runListWalks(hosts, seeds, count, fallbackMs) {
    const walks = seeds.map((seed) => new ListWalk(hosts, seed, fallbackMs));
    const end = new AbortController();
    try {
        await Promise.all([together(walks, (walk) => walk.start()), fallbackMs >= FALLBACK_IS_OFF_MS && keepPolls(hosts, end.signal)]);
        for (let done = 0; done < count; done += STEPS_IN_ROUND) await together(walks, (walk) => walk.continueTo(Math.min(done + STEPS_IN_ROUND, count)));
    } finally {
        end.abort();
    }
    return { failures: walks.map(({ failure }) => failure).filter(Boolean), seen: walks.flatMap(({ t }) => t.model.seen) };
}
