// The requests that give work to an entry of a list, or take it away. Each returns false if it had nothing to do.
import { ack } from '../ack.mjs';
import { HOUR } from '../options.mjs';
import { cursorsOf, flowOf } from './queues.mjs';

/** @typedef {(t: import('../tenant.mjs').Tenant, entry: import('./queues.mjs').Entry) => Promise<unknown> | false} Change */

/** Sends a request that changes these queues. */
async function send(t, queues, text, path, body) {
    const answer = await t.call('POST', path, body);
    for (const queue of queues) queue.changedAt[t.walk.host] = performance.now();
    t.note(`${text} ${queues.map(({ name }) => name)}`);
    return answer;
}

/** Stores these options of a queue, and its label. */
export function configure(t, queue, options) {
    Object.assign(queue.options, options);
    const namespace = queue.isLabelled ? t.namespace : `${t.namespace}-other`;
    return send(t, [queue], `configure ${namespace} ${JSON.stringify(options)}`, '/configure', { queue: queue.name, namespace, options });
}

/** One push with a message for each element of `queues`. */
export function pushTo(t, queues) {
    const items = queues.map((queue) => {
        const id = `m${++t.lastBody}`, isJob = queue.kind === 'jobs';
        const log = isJob ? queue.addJob(id) : t.random.pick(queue.logs);
        queue.push([{ log, id, body: id }]);
        t.model.logOf.set(id, log);
        return { queue: queue.name, partition: isJob ? undefined : log.name, transactionId: id, payload: id };
    });
    return send(t, queues, `push ${items.map(({ partition = 'job', transactionId }) => `${partition}:${transactionId}`)}`, '/push', { items });
}

const someLeased = (t, entry) => t.random.pick(cursorsOf(entry).filter(({ liveLease }) => liveLease));

/** Acks a cursor's whole batch, and resolves to the answer of the pop `next`. */
export async function settle(t, cursor, status, next) {
    const { log, batch, liveLease, group, queue } = cursor;
    const marks = log.messages.slice(batch.from, batch.end).map(({ id }) => ({ id, status }));
    const acknowledgments = marks.map(({ id }) => ({ transactionId: id, partitionId: cursor.partitionId, leaseId: liveLease.id, status }));
    const expected = ack(cursor, liveLease, marks).map(({ success }) => success);
    const answer = await send(t, [queue], `${status} ${cursor.name}`, '/ack/batch', { consumerGroup: group, acknowledgments, next });
    t.expect('acks', (next ? answer.results : answer).map(({ success }) => success), expected);
    return answer.next;
}

const settleSome = (status) => (t, entry) => {
    const cursor = someLeased(t, entry);
    return cursor ? settle(t, cursor, status) : false;
};

const groupPath = ({ queue, group }) => `/consumer-groups/${group}/queues/${queue.name}`;

function setPaused(t, entry, paused) {
    const verb = paused ? 'pause' : 'resume';
    flowOf(entry).paused = paused;
    return send(t, [entry.queue], `${verb} ${entry.group}`, `${groupPath(entry)}/${verb}`);
}

/** Leaves the entry's group so much room. No window ends during a walk. */
function rateWithRoom(entry, room) {
    return { messages: flowOf(entry).spent.reduce((sum, { count }) => sum + count, room), perSeconds: HOUR };
}

/** @type {Record<string, Change>} */
export const CHANGES = {
    push: (t, { queue }) => pushTo(t, [queue]),
    pushSeveral: (t, { queue }) => pushTo(t, [queue, t.random.pick(t.model.queues), t.random.pick(t.model.queues)]),
    complete: settleSome('completed'),
    nack: settleSome('retry'),

    endLease(t, entry) {
        const cursor = someLeased(t, entry);
        if (!cursor || entry.queue.kind === 'jobs') return false;
        cursor.setExpiry(entry.queue.now);
        return send(t, [entry.queue], `end the lease of ${cursor.name}`, `${groupPath(entry)}/partitions/${cursor.log.name}/end-lease`, {});
    },

    seek(t, entry) {
        const cursor = t.random.pick(cursorsOf(entry).filter(({ log }) => log.end > 0));
        if (!cursor || entry.queue.kind === 'jobs') return false;
        cursor.moveTo(0);
        const path = `${groupPath(entry)}/partitions/${cursor.log.name}/seek`;
        return send(t, [entry.queue], `seek ${cursor.name} to the start`, path, { timestamp: new Date(0) });
    },

    skipBacklog(t, entry) {
        for (const cursor of cursorsOf(entry)) cursor.moveTo(cursor.log.end);
        return send(t, [entry.queue], `seek ${entry.group} to the end`, `${groupPath(entry)}/seek`, { toEnd: true });
    },

    pause: (t, entry) => (t.random.chance(0.5) ? configure(t, entry.queue, { paused: true }) : setPaused(t, entry, true)),

    resume(t, entry) {
        if (entry.queue.options.paused) return configure(t, entry.queue, { paused: false });
        return flowOf(entry).paused && setPaused(t, entry, false);
    },

    limit(t, entry, hasRate = t.random.chance(0.6)) {
        const maxConcurrency = t.random.pick([null, 1, 2, 3]);
        const rateLimit = hasRate ? rateWithRoom(entry, 1 + t.random.below(4)) : null;
        return configure(t, entry.queue, { maxConcurrency, rateLimit });
    },

    raiseLimit(t, entry) {
        const { hold, places } = flowOf(entry), { queue } = entry;
        if (hold === 'rate_limit') return configure(t, queue, { rateLimit: rateWithRoom(entry, 1 + t.random.below(3)) });
        return hold === 'max_concurrency' && configure(t, queue, { maxConcurrency: queue.options.maxConcurrency - places + 1 });
    },

    relabel(t, { queue }) {
        queue.isLabelled = !queue.isLabelled;
        return configure(t, queue, {});
    },
};
