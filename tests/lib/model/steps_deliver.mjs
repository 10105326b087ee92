// The steps that push and pop. Each takes a Tenant, and returns false if it had nothing to do.
import { QUEUE_MODE, query, sleep } from '../queen.mjs';
import { HOUR } from './options.mjs';
import { mayBeJudged } from './suspects.mjs';
import { GROUPS } from './tenant.mjs';

export const WAIT = { wait: true, timeout: 60000 };

export function someMessage(t, log = t.random.pick(t.model.logs)) {
    const number = ++t.lastBody;
    const reuses = log.end > 0 && t.random.chance(t.model.options.dedupWindowSeconds === 0 ? 0.5 : 0.1);
    return { log, id: reuses ? t.random.pick(log.messages.slice(-3)).id : `m${number}`, body: t.someBody(number) };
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

export const queuePath = (t) => `/pop/queue/${t.queue}`;
export const partitionPath = (t, log) => `${queuePath(t)}/partition/${log.name}`;
export const popTarget = (path, group, parameters) => path + query({ consumerGroup: group === QUEUE_MODE ? undefined : group, ...parameters });

/* Pops in the model: one lease for each cursor, or with `partitions` one for all. */
export function claim(t, cursors, parameters) {
    const race = { from: t.model.nextEvent() };
    const sharedLease = parameters.partitions && t.model.newLease(race);
    const claims = cursors.map((cursor) => {
        const lease = sharedLease ?? t.model.newLease(race);
        return { cursor, lease, host: t.walk.host, ...cursor.pop(lease, parameters) };
    }).filter(({ messages }) => messages);
    race.to = t.model.nextEvent();
    return claims;
}

/* Pops on the server, and resolves to the messages. */
export async function receive(t, target, host) {
    const answer = await t.pop(target, host);
    if (answer.status !== 204 && answer.status !== 200) t.expect(`${target}: ${answer.text}`, answer.status, 200);
    return answer.status === 200 ? answer.json.messages : [];
}

export function expectClaims(t, target, received, claims, { autoAck }) {
    received.sort((a, b) => a.partition.localeCompare(b.partition));
    t.expect(`${target} ${claims.map(({ cursor, lease }) => `${cursor.name}=L${lease.grantedAt}`)}`,
        received.map((m) => `${m.partition}@${m.offset} ${m.transactionId} ${m.data} #${m.deliveryAttempt}`),
        claims.flatMap(({ cursor, messages }) => messages.map((m) => `${cursor.log.name}@${cursor.log.toQueue(m.offset)} ${m.id} ${m.body} #${m.attempt}`)));
    for (const { cursor, lease } of claims) {
        const { partitionId, leaseId } = received.find(({ partition }) => partition === cursor.log.name);
        t.partitionIds.set(cursor.log, partitionId);
        lease.id = leaseId;
    }
    if (!autoAck) t.deliveries.push(...claims);
}

/* Pops from these cursors of one group. The server chooses among partitions, so this sends as many concurrent pops as drain the choice.
 * Returns false if a limit would not let them, or their order would matter. */
async function pop(t, path, cursors, parameters) {
    const [{ group, flow }] = cursors;
    if (flow.leavesChoice(cursors, parameters.batch)) return false;
    if (cursors.some(mayBeJudged) && cursors.length > 1) return false;
    const claims = claim(t, cursors, parameters);
    const count = parameters.partitions ? 1 : Math.max(claims.length, 1);
    const waits = count > 1 || (claims.length > 0 && !parameters.partitions && t.random.chance(0.3));
    const target = popTarget(path, group, { ...parameters, ...(waits && WAIT) });
    const answers = await Promise.all(Array.from({ length: count }, () => receive(t, target)));
    expectClaims(t, target, answers.flat(), claims, parameters);
}

export function popPartition(t, cursor = t.random.pick(t.model.cursors), more = { autoAck: t.random.chance(0.15) || undefined }) {
    return pop(t, partitionPath(t, cursor.log), [cursor], { ...somePop(t), ...more });
}

export async function popQueue(t, group = t.random.pick(GROUPS)) {
    const cursors = t.model.cursorsOf(group);
    const [path, selector] = t.random.chance(0.2) ? ['/pop', { namespace: t.namespace }] : [queuePath(t), {}];
    const parameters = { ...somePop(t), ...selector };
    if (await pop(t, path, cursors, parameters) === false) return popPartition(t, t.random.pick(cursors.filter(({ state }) => state === 'ready')));
    await pop(t, path, cursors, parameters); // nothing is left
}

/* One lease on several partitions. */
export function popSeveral(t, group = t.random.pick(GROUPS)) {
    const cursors = t.model.cursorsOf(group);
    if (cursors.filter(({ state }) => state === 'ready').length < 2 || cursors.some((cursor) => cursor.suspectsPoison)) return false;
    return pop(t, '/pop', cursors, { namespace: t.namespace, batch: 10000, partitions: cursors.length });
}

/* Takes a short lease and lets it run out on the real clock, which the hosts' shared memory follows too. */
export async function abandon(t) {
    const cursor = t.random.pick(t.model.cursors.filter(({ heldState, suspectsPoison }) => heldState === 'ready' && !suspectsPoison));
    if (!cursor) return false;
    await popPartition(t, cursor, { leaseSeconds: 1 });
    await sleep(1050); // outlasts the lease
    cursor.setExpiry(t.model.now);
}
