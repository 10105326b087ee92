// The steps that push and pop. Each takes a Tenant, and returns false if it had nothing to do.
import { QUEUE_MODE, query, sleep } from '../queen.mjs';
import { HOUR } from './options.mjs';
import { GROUPS } from './tenant.mjs';

const WAIT = { wait: true, timeout: 20000 };

export function someMessage(t, log = t.random.pick(t.model.logs)) {
    const number = ++t.lastBody;
    const reuses = log.end > 0 && t.random.chance(t.model.options.dedupWindowSeconds === 0 ? 0.5 : 0.1);
    return { log, id: reuses ? t.random.pick(log.messages.slice(-3)).id : `m${number}`, body: `${t.name}${number}` };
}

export const someMessages = (t, count) => Array.from({ length: count }, () => someMessage(t));
export const pushItem = (t, { log, id, body }) => ({ queue: t.queue, partition: log.name, transactionId: id, payload: body });
export const pushText = (messages) => `push [${messages.map(({ log, id }) => `${log.name}:${id}`)}]`;

export function push(t, messages = someMessages(t, 1 + t.random.below(8))) {
    return t.sendRepeatable(async () => {
        const results = await t.call('POST', '/push', { items: messages.map((message) => pushItem(t, message)) });
        t.expect(pushText(messages), results.map(({ status }) => status), t.model.push(messages));
    });
}

function somePop(t) {
    return { batch: 1 + t.random.below(5), leaseSeconds: t.random.chance(0.15) ? 30 * HOUR : undefined };
}

/* Pops from these cursors of one group. The server chooses among partitions, so this sends as many concurrent pops as drain the choice. */
async function pop(t, path, cursors, parameters) {
    const race = { from: t.model.nextEvent() };
    const sharedLease = parameters.partitions && t.model.newLease(race);
    const claims = cursors.map((cursor) => {
        const lease = sharedLease ?? t.model.newLease(race);
        return { cursor, lease, host: t.walk.host, ...cursor.pop(lease, parameters) };
    }).filter(({ messages }) => messages);
    race.to = t.model.nextEvent();
    const count = sharedLease ? 1 : Math.max(claims.length, 1);
    const waits = count > 1 || (claims.length > 0 && !sharedLease && t.random.chance(0.3));
    const [{ group }] = cursors;
    const target = path + query({ consumerGroup: group === QUEUE_MODE ? undefined : group, ...parameters, ...(waits && WAIT) });
    const answers = await Promise.all(Array.from({ length: count }, () => t.request('GET', target)));
    for (const { status, text } of answers) if (status !== 204 && status !== 200) t.expect(`${target}: ${text}`, status, 200);

    const received = answers.flatMap((answer) => (answer.status === 200 ? answer.json.messages : []))
        .sort((a, b) => a.partition.localeCompare(b.partition));
    t.expect(`${target} ${claims.map(({ cursor, lease }) => `${cursor.name}=L${lease.grantedAt}`)}`,
        received.map((m) => `${m.partition}@${m.offset} ${m.transactionId} ${m.data} #${m.deliveryAttempt}`),
        claims.flatMap(({ cursor, messages, attempt }) => messages.map((m) => `${cursor.log.name}@${m.offset} ${m.id} ${m.body} #${attempt}`)));
    for (const { cursor, lease } of claims) {
        const { partitionId, leaseId } = received.find(({ partition }) => partition === cursor.log.name);
        t.partitionIds.set(cursor.log, partitionId);
        lease.id = leaseId;
    }
    if (!parameters.autoAck) t.deliveries.push(...claims);
}

export function popPartition(t, cursor = t.random.pick(t.model.cursors), more = { autoAck: t.random.chance(0.15) || undefined }) {
    return pop(t, `/pop/queue/${t.queue}/partition/${cursor.log.name}`, [cursor], { ...somePop(t), ...more });
}

export async function popQueue(t, group = t.random.pick(GROUPS)) {
    const cursors = t.model.cursors.filter((cursor) => cursor.group === group);
    const [path, selector] = t.random.chance(0.2) ? ['/pop', { namespace: t.namespace }] : [`/pop/queue/${t.queue}`, {}];
    const parameters = { ...somePop(t), ...selector };
    await pop(t, path, cursors, parameters);
    await pop(t, path, cursors, parameters); // nothing is left
}

/* One lease on several partitions. */
export function popSeveral(t, group = t.random.pick(GROUPS)) {
    const cursors = t.model.cursors.filter((cursor) => cursor.group === group);
    if (cursors.filter(({ state }) => state === 'ready').length < 2 || cursors.some((cursor) => cursor.suspectsPoison)) return false;
    return pop(t, '/pop', cursors, { namespace: t.namespace, batch: 10000, partitions: cursors.length });
}

/* Takes a short lease and lets it run out on the real clock, which the hosts' shared memory follows too. */
export async function abandon(t) {
    const cursor = t.random.pick(t.model.cursors.filter(({ state, suspectsPoison }) => state === 'ready' && !suspectsPoison));
    if (!cursor) return false;
    await popPartition(t, cursor, { leaseSeconds: 1 });
    await sleep(1050);
    cursor.setExpiry(t.model.now);
}
