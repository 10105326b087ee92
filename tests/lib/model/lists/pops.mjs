// The pops of a list, a namespace or a name, and the answers that the model allows them.
import { QUEUE_MODE, query } from '../../queen.mjs';
import { GROUPS } from '../tenant.mjs';
import { cursorsOf, flowOf, hasWork } from './queues.mjs';

/**
 * @typedef {import('./queues.mjs').Entry} Entry
 * @typedef {object} Pop
 * @property {'list' | 'namespace' | 'name'} kind
 * @property {Entry[]} entries Those of a namespace include the queues that lack its label now.
 * @property {string} path
 * @property {object} [parameters]
 * @property {{queues: object[]}} [body]
 */

const SINGLE = { batch: 1, partitions: 1 };
const someSize = ({ random }) => (random.chance(0.35) ? { batch: random.pick([2, 5, 50]), partitions: 4 } : { batch: 1 + random.below(4), partitions: 1 });
const groupParameter = (group) => (group === QUEUE_MODE ? undefined : group);

/** @type {(entries: Entry[]) => Pop} */
export function listOf(entries) {
    const queues = entries.map(({ queue, group, batch, partitions }) => ({ queue: queue.name, consumerGroup: group, batch, partitions }));
    return { kind: 'list', entries, path: '/pop/queues', body: { queues } };
}

/** @type {(entry: Entry, more?: object) => Pop} */
export function nameOf({ queue, group }, more) {
    const parameters = { consumerGroup: groupParameter(group), batch: 1, ...more };
    return { kind: 'name', entries: [{ queue, group, ...SINGLE }], path: `/pop/queue/${queue.name}`, parameters };
}

export const allEntries = (t) => t.model.queues.flatMap((queue) => GROUPS.map((group) => ({ queue, group, ...SINGLE })));

/** Two to five entries. isSingle: each asks for one message. */
export function someList(t, isSingle = false) {
    const rest = allEntries(t);
    const take = () => ({ ...rest.splice(t.random.below(rest.length), 1)[0], ...!isSingle && someSize(t) });
    return listOf(Array.from({ length: 2 + t.random.below(4) }, take));
}

/** @returns {Pop} */
export function someNamespace(t, isSingle, size = isSingle ? SINGLE : someSize(t)) {
    const group = t.random.pick(GROUPS);
    const parameters = { namespace: t.namespace, consumerGroup: groupParameter(group), ...size };
    return { kind: 'namespace', entries: t.model.queues.map((queue) => ({ queue, group, ...size })), path: '/pop', parameters };
}

const someName = (t) => nameOf(t.random.pick(allEntries(t)));

/** @returns {Pop} */
export const somePop = (t, isSingle = false) => t.random.pick([someList, someList, someList, someNamespace, someNamespace, someName])(t, isSingle);

/** @type {(pop: Pop) => Entry[]} */
export const withWork = ({ kind, entries }) => entries.filter((entry) => (kind !== 'namespace' || entry.queue.isLabelled) && hasWork(entry));

/** @type {(pop: Pop) => string} */
export const popText = ({ kind, entries }) => `${kind} [${entries.map(({ queue, group, batch, partitions }) => `${queue.name}/${group} ${batch}x${partitions}`)}]`;

/** Resolves to the answer, or to null if it is empty. */
export async function sendPop(t, { path, parameters, body }, host, more) {
    const answer = await t.request(body ? 'POST' : 'GET', path + query({ ...parameters, ...more }), body, host);
    if (answer.status !== 204 && answer.status !== 200) t.expect(`${path}: ${answer.text}`, answer.status, 200);
    return answer.status === 200 ? answer.json : null;
}

/** The entries whose work a host must know: the other host has changed nothing in their queues for longer than the ready board trusts itself. */
export function knownEntries(t, { entries }, host) {
    return entries.filter(({ queue }) => queue.changedAt[1 - host] < performance.now() - 2 * t.walk.fallbackMs);
}

function expectOrder(t, pop, served, due) {
    const { entries } = pop, place = entries.indexOf(served);
    t.expect('earlier entries with work', due.map((entry) => entries.indexOf(entry)).filter((other) => other < place), []);
    if (due.includes(served) && due.length > 1) t.model.saw(`${pop.way}: the first of several entries with work`);
    for (const entry of entries.slice(0, place)) {
        if (flowOf(entry).hold && cursorsOf(entry).some(({ state }) => state === 'ready')) t.model.saw(`passed over: ${flowOf(entry).hold}`);
    }
}

/** Leases in the model what the server has leased in one partition. Only a pop of several partitions leaves the size to the server. */
function expectBatch(t, entry, log, messages, lease) {
    const cursor = cursorsOf(entry).find((one) => one.log === log), flow = flowOf(entry);
    const expected = cursor.pop(lease, { batch: entry.partitions === 1 ? entry.batch : messages.length })?.messages.map(({ id }) => id);
    t.expect(`lease of ${entry.queue.name}/${cursor.name}`, messages.map(({ transactionId }) => transactionId), expected ?? cursor.heldState);
    cursor.partitionId = messages[0].partitionId;
    return flow.hold;
}

/**
 * Compares a pop's answer with the model, and applies it. The server chooses the partitions, and the queues of a namespace.
 * @param {Pop & {way: string, host: number}} pop way: how it was sent, for the coverage
 * @param {Entry[]} due The pop must not be empty if there are any, and a list must pass over none of them.
 */
export function expectAnswer(t, pop, answer, due) {
    const text = `${pop.way} of ${popText(pop)} on host ${pop.host}`;
    if (!answer) {
        t.expect(`${text} is empty, entries with work`, due.map(({ queue, group }) => `${queue.name}/${group}`), []);
        t.model.saw(`${pop.way}: empty`);
        return;
    }
    const { messages, consumerGroup, leaseId } = answer, allowed = withWork(pop);
    const logOf = ({ transactionId }) => t.model.logOf.get(transactionId);
    const logs = [...new Set(messages.map(logOf))];
    const entries = logs.map((log) => allowed.find(({ queue, group }) => queue === log.queue && group === consumerGroup));
    t.expect(`${text} gets ${messages.map((m) => m.transactionId)} for ${consumerGroup}, from entries with work`, entries.every(Boolean), true);
    const [first] = entries, queues = new Set(entries).size;
    t.expect('within its size', messages.length <= first.batch && logs.length <= first.partitions && (queues === 1 || pop.kind === 'namespace'), true);
    if (pop.kind === 'list') expectOrder(t, pop, first, due);
    if (queues > 1) t.model.saw('namespace: several queues in one answer');
    const lease = { id: leaseId };
    logs.forEach((log, i) => {
        const hold = expectBatch(t, entries[i], log, messages.filter((message) => logOf(message) === log), lease);
        log.queue.changedAt[pop.host] = performance.now();
        t.model.saw(`${pop.way} of a ${pop.kind}: ${log.queue.kind}`);
        if (hold) t.model.saw(`${pop.way}: reached ${hold}`);
    });
}
