// Seeded random walks on two hosts, in which groups, queues and labels come and go.
import { query } from '../../queen.mjs';
import { random } from '../../random.mjs';
import { CONDITION, MISS_PREFIX } from '../filtered/matches.mjs';
import { GROUPS, Tenant } from '../tenant.mjs';
import { stepNames, TENANT_HEADERS } from '../walk.mjs';
import { SubscriptionModel } from './model.mjs';

export const SUBSCRIPTION_WEIGHTS = { push: 12, label: 8, popByLabels: 5, popByName: 2, seek: 4, inspect: 4, removeGroup: 2, deleteGroup: 1, deleteQueue: 3 };
const FILTERED_WEIGHTS = { ...SUBSCRIPTION_WEIGHTS, popByName: 8, seek: 6 };
const EVERYTHING = { batch: 1000, partitions: 64, autoAck: true };

const someName = (t) => t.random.pick([`${t.namespace}.a`, `${t.namespace}.b`, `${t.namespace}-other.c`]);
const someQueue = (t) => t.random.pick([...t.model.queues.values()]);

/** A random group, and the mode that its pop asks for. The default group always wants everything. */
function someConsumer(t) {
    const group = t.random.pick([...GROUPS, 'h']), asked = t.random.pick(['new', 'new', 'all']);
    return { group, asked, mode: group === GROUPS[0] ? 'all' : asked };
}

async function expectPop(t, path, selector, { group, asked }, expected) {
    const answer = await t.request('GET', path + query({ ...selector, consumerGroup: group, subscriptionMode: asked, ...EVERYTHING }));
    const ids = answer.status === 200 ? answer.json.messages.map(({ transactionId }) => transactionId) : [];
    t.expect(`${path} by ${group} with ${asked}${selector.where ? ' and where' : ''}`, [answer.status < 300, ids.sort()], [true, expected.sort()]);
}

const STEPS = {
    async push(t) {
        const prefix = t.walk.isFiltered && t.random.chance(0.4) ? MISS_PREFIX : '';
        const queue = someName(t), partition = t.random.pick(['p0', 'p1', 'p2']), id = `${prefix}m${++t.lastBody}`;
        t.model.push(queue, partition, id);
        t.note(`push ${queue}/${partition} ${id}`);
        await t.call('POST', '/push', { items: [{ queue, partition, transactionId: id, payload: id }] });
    },

    async label(t) {
        const queue = someName(t), isLabelled = t.random.chance(0.6), namespace = isLabelled ? t.namespace : `${t.namespace}-other`;
        t.model.label(queue, isLabelled);
        t.note(`configure ${queue} ${namespace}`);
        await t.call('POST', '/configure', { queue, namespace });
    },

    popByLabels(t) {
        const consumer = someConsumer(t);
        return expectPop(t, '/pop', { namespace: t.namespace }, consumer, t.model.popByLabels(consumer.group, consumer.mode));
    },

    async popByName(t) {
        const queue = someQueue(t), consumer = someConsumer(t);
        if (!queue) return;
        const hasCondition = t.walk.isFiltered && consumer.group !== GROUPS[0] && t.model.filter(queue, consumer.group);
        await expectPop(t, `/pop/queue/${queue.name}`, { where: hasCondition ? CONDITION : undefined }, consumer, t.model.pop(queue, consumer.group, consumer.mode));
    },

    async seek(t) {
        const queue = someQueue(t), { group } = someConsumer(t), toEnd = t.random.chance(0.6);
        if (!queue || queue.logs.size === 0) return;
        const partition = t.random.chance(0.5) ? t.random.pick([...queue.logs.keys()]) : undefined;
        const path = `/consumer-groups/${group}/queues/${queue.name}${partition ? `/partitions/${partition}` : ''}/seek`;
        const { status, headers } = await t.request('POST', path, toEnd ? { toEnd } : { timestamp: new Date(0) });
        const isNew = t.model.seek(queue, group, partition ? [partition] : [...queue.logs.keys()], toEnd);
        t.expect(`${path} to the ${toEnd ? 'end' : 'start'} warns`, [status, 'queen-warning' in headers], [200, isNew]);
    },

    /** Before its first pop, a group may lack cursors, whose messages count only once their partitions rest. */
    async inspect(t) {
        const queue = someQueue(t);
        if (!queue || queue.logs.size === 0) return;
        const isExact = (group) => queue.members.get(group)?.cursors.size === queue.logs.size;
        for (const [group, { isFiltered }] of queue.members) {
            if (isFiltered) await t.call('GET', `/resources/queues/${queue.name}/depth${query({ group })}`); // waits until all is judged
        }
        const listed = await t.call('GET', `/consumer-groups${query({ queue: queue.name })}`);
        t.expect(`lags in ${queue.name}`, listed.map(({ name, totalLag }) => `${name} ${isExact(name) ? totalLag : '?'}`).sort(),
            [...queue.members.keys()].map((group) => `${group} ${isExact(group) ? queue.pending(group).length : '?'}`).sort());
    },

    async removeGroup(t) {
        const queue = someQueue(t), { group } = someConsumer(t);
        if (!queue) return;
        queue.members.delete(group);
        t.note(`remove ${group} from ${queue.name}`);
        await t.call('DELETE', `/consumer-groups/${group}/queues/${queue.name}`);
    },

    async deleteGroup(t) {
        const { group } = someConsumer(t);
        t.model.deleteGroup(group);
        t.note(`delete ${group}`);
        await t.call('DELETE', `/consumer-groups/${group}`);
    },

    async deleteQueue(t) {
        const queue = someQueue(t);
        if (!queue) return;
        t.model.queues.delete(queue.name);
        t.note(`delete ${queue.name}`);
        await t.call('DELETE', `/resources/queues/${queue.name}`);
    },
};

/**
 * Walks each tenant under the same names, and returns the cases that occurred. A group's deletion reaches all queues of
 * its tenant, so walks on the same hosts must run one after the other.
 * isFiltered: a named group whose first pop is by name has a condition, and some messages do not meet it.
 */
export async function runSubscriptionWalk(hosts, seed, count, isFiltered) {
    const walk = { hosts, seed, isFiltered, random: random(seed), steps: 0, hours: 0, host: 0 };
    const names = stepNames(isFiltered ? FILTERED_WEIGHTS : SUBSCRIPTION_WEIGHTS);
    const tenants = Object.entries(TENANT_HEADERS).map(([name, headers]) => new Tenant(walk, name, headers, new SubscriptionModel(`model${seed}`)));
    while (walk.steps++ < count) {
        const t = walk.random.pick(tenants), name = walk.random.pick(names);
        walk.host = walk.random.below(hosts.length);
        await STEPS[name](t);
        t.model.seen.push(`step: ${name}`);
    }
    return tenants.flatMap(({ model }) => model.seen);
}
