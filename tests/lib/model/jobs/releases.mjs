// Keeps a walk in step with the keepers, which release the jobs of flows some time after the call that allows it.
import { isDeepStrictEqual } from 'node:util';
import { segmentStartsBeside } from '../../internals/flow_segments.mjs';
import { until } from '../../wait.mjs';

const STATES = ['scheduled', 'held', 'open', 'failed'];

function expectedOf({ model: { keys } }, key) {
    const { held } = keys, waiting = keys.inState('held', key);
    const apart = { scheduled: waiting.filter((member) => !held.includes(member)), held: waiting.filter((member) => held.includes(member)) };
    return Object.fromEntries(STATES.map((state) => [state, (apart[state] ?? keys.inState(state, key)).map(({ id }) => id).sort()]));
}

/* A replay for one group has a new id, and takes the place of its original. */
export const idOf = ({ model }, { transactionId, data }) => (
    (transactionId?.startsWith('dlq:') && model.keys.members.find(({ body }) => body === data)?.id) || transactionId);

/* Waits until a key has the model's jobs in each state, with the open ones in the log, and returns those. */
export async function awaitKey(t, key) {
    const expected = expectedOf(t, key), shown = {}, lists = {};
    const agrees = async () => {
        for (const state of STATES) {
            lists[state] = await t.call('GET', `/flows/${key}?state=${state}&limit=1000`);
            shown[state] = lists[state].jobs.map((job) => idOf(t, job) + (state === 'open' && job.offset === null ? ' unstored' : '')).sort();
        }
        return isDeepStrictEqual(shown, expected);
    };
    await until(agrees, key).catch(agrees);
    t.expect(`jobs of ${key}`, shown, expected);
    const counts = STATES.map((state) => lists.failed[state] ?? 0), lengths = STATES.map((state) => expected[state].length);
    if (!isDeepStrictEqual(counts, lengths)) t.expect(`counts of ${key}`, counts, lengths);
    t.walk.shownKeys.set(key, expected);
    return lists.open.jobs;
}

/* Stores these messages as one segment. */
export function storeReleased({ model }, messages) {
    const log = model.target(model.jobs);
    messages.forEach((message, i) => Object.assign(message, { log, offset: log.end + i }));
    model.push(messages);
}

/* A rewound job gets a row if its cursor has passed its mark, and otherwise comes like a new one. Only a row has a runAt. */
async function followMarks(t) {
    for (const { cursor, offset, id } of t.model.keys.reopenedAhead.splice(0)) {
        const { runAt, state } = await t.call('GET', `/jobs/${t.queue}/${id}?consumerGroup=${cursor.group}&offset=${offset}`);
        if (state === 'ready' && runAt) cursor.next = Math.max(cursor.next, offset + 1);
        else cursor.rows.all.delete(offset);
    }
}

/* The model says which jobs are released. The server chooses their segments, and the order among keys.
 * delayed: a plain delayed push that it has stored in the same partition meanwhile. */
export async function followReleases(t, delayed) {
    const { model, walk } = t, released = model.keys.release(), { end } = model.target(model.jobs), open = [];
    for (const key of new Set(model.keys.members.map(({ flow }) => flow.key))) {
        if (model.keys.reopened.delete(key) || !isDeepStrictEqual(walk.shownKeys.get(key), expectedOf(t, key))) open.push(...await awaitKey(t, key));
    }
    await followMarks(t);
    const jobOf = ({ id }) => open.find(({ transactionId }) => transactionId === id);
    const stored = Array.from({ length: released.length + (delayed ? 1 : 0) }, (_, i) => released.find((member) => jobOf(member).offset === end + i) ?? delayed);
    if (released.length > 0) {
        const limited = (members) => members.filter((member) => member?.flow?.concurrency).sort((a, b) => a.flow.key.localeCompare(b.flow.key)).map(({ id }) => id);
        t.expect(`released ${released.map((member) => `${member.id}@${jobOf(member).offset}`)} from ${end}: misplaced, and the order within keys`,
            [released.filter((member) => !stored.includes(member)).length, limited(stored)], [0, limited(released)]);
    }
    const starts = stored.length > 1 ? await segmentStartsBeside(walk.hosts[0].instance, jobOf(released[0]).id, end) : [end];
    starts.forEach((start, i) => storeReleased(t, stored.slice(start - end, (starts[i + 1] ?? Infinity) - end)));
}
