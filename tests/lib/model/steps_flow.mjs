// The steps that pause and limit groups, and the pops that wait or compete for room.
import { someLimits } from './options.mjs';
import { claim, expectClaims, partitionPath, popTarget, push, queuePath, receive, WAIT } from './steps_deliver.mjs';
import { limitGroup, setOwnOptions } from './steps_group.mjs';
import { expectBacklogs } from './steps_operate.mjs';
import { sendAcks } from './steps_settle.mjs';

const LIFTED = { paused: { paused: false }, max_concurrency: { maxConcurrency: null }, rate_limit: { rateLimit: null } };

const flowOptions = ({ paused, maxConcurrency, rateLimit }) => [paused || false, maxConcurrency || null, rateLimit ?? null];

async function configure(t, options, mode) {
    const answer = await t.call('POST', '/configure', { queue: t.queue, namespace: t.namespace, options, mode });
    Object.assign(t.model.options, options);
    t.expect(`configure ${mode ?? JSON.stringify(options)}`, flowOptions(answer.options), flowOptions(t.model.options));
}

async function setPaused(t, flow, paused) {
    const verb = paused ? 'pause' : 'resume';
    const { changed } = await t.call('POST', `/consumer-groups/${flow.group}/queues/${t.queue}/${verb}`);
    t.expect(`${verb} ${flow.group}`, changed, flow.paused !== paused);
    flow.paused = paused;
}

function lift(t, flow) {
    if (flow.hold === 'group_paused') return setPaused(t, flow, false);
    const lifted = LIFTED[flow.hold];
    if (!Object.keys(lifted).some((name) => name in flow.own)) return configure(t, lifted);
    t.model.saw(`own limit lifted: ${flow.hold}`);
    return setOwnOptions(t, flow, lifted);
}

export const pauseQueue = (t) => configure(t, { paused: true });
export const pauseGroup = (t) => setPaused(t, t.random.pick(t.model.flows), true);
export const limit = (t) => configure(t, someLimits(t.random));

export function resume(t) {
    const flow = t.random.pick(t.model.flows.filter(({ hold }) => hold?.endsWith('paused')));
    return flow ? lift(t, flow) : false;
}

/* A client's create() names neither pauses nor limits. */
export function create(t) {
    const options = Object.entries(t.model.options).filter(([name]) => !Object.values(LIFTED).some((lifted) => name in lifted));
    if (flowOptions(t.model.options).some(Boolean)) t.model.saw('create: kept a pause or limit');
    return configure(t, Object.fromEntries(options), t.random.pick(['merge', 'replace']));
}

export async function liftEverything(t) {
    await configure(t, Object.assign({}, ...Object.values(LIFTED)));
    for (const flow of t.model.flows) {
        await setPaused(t, flow, false);
        await setOwnOptions(t, flow, { ...LIFTED.max_concurrency, ...LIFTED.rate_limit });
    }
}

async function onSomeHost(t, step) {
    const { host, hosts } = t.walk;
    t.walk.host = t.random.below(hosts.length);
    await step(t);
    t.walk.host = host;
}

/* The cursors whose next message a poll gets as soon as no hold is left. */
function freeCursors({ model }) {
    return model.cursors.filter(({ head, log, liveLease, failures, suspectsPoison }) => (
        head <= log.end && !liveLease && failures.pausedUntil <= model.now && !suspectsPoison));
}

const someDrainedCursor = (t) => t.random.pick(freeCursors(t).filter(({ state }) => state === 'drained'));

export const serveWaitingPoll = (t) => pushToPoll(t, t.random.pick(freeCursors(t).filter(({ flow }) => flow.hold)) ?? someDrainedCursor(t));

/* The poll's worker may still believe that nothing holds the group. */
export const holdWaitingPoll = (t) => pushToPoll(t, someDrainedCursor(t), t.random.pick([pauseQueue, pauseGroup, limit, limit, limitGroup]));

/* A push serves a waiting poll. If the group is held, the end of its last hold does. meanwhile: a step between the poll and the push. */
async function pushToPoll(t, cursor, meanwhile) {
    if (!cursor) return false;
    const { flow, group, log } = cursor;
    const isOnlyChoice = t.model.cursorsOf(group).every((other) => other === cursor || other.state !== 'ready');
    const parameters = { batch: 1 + t.random.below(3) };
    const target = popTarget(isOnlyChoice ? queuePath(t) : partitionPath(t, log), group, { ...parameters, ...WAIT });
    const poll = receive(t, target);
    poll.catch(() => {}); // reported below, unless another request fails first
    await expectBacklogs(t); // gives the poll time to park, but the result is the same if it has not
    if (meanwhile) await onSomeHost(t, meanwhile);
    await push(t, [{ log: log.source, id: `m${++t.lastBody}`, body: `${t.name}${t.lastBody}` }]);
    t.model.saw(`waiting poll: ${flow.hold ?? 'not held'}`);
    if (flow.hold) await expectBacklogs(t);
    while (flow.hold) await onSomeHost(t, () => lift(t, flow));
    expectClaims(t, target, await poll, claim(t, [cursor], parameters), parameters);
}

/* Consumers of single messages follow each other in a partition: each waits while the one before acks. */
export async function followAcks(t) {
    const cursor = someDrainedCursor(t), { maxConcurrency, rateLimit } = cursor?.flow.options ?? {};
    if (!cursor || cursor.flow.hold || maxConcurrency || rateLimit || t.model.cursorsOf(cursor.group).some(({ state }) => state === 'ready')) return false;
    const parameters = { batch: 1, autopilot: t.random.chance(0.5) || undefined };
    const target = popTarget(queuePath(t), cursor.group, { ...parameters, ...WAIT });
    await push(t, [1, 2, 3].map(() => ({ log: cursor.log.source, id: `m${++t.lastBody}`, body: `${t.name}${t.lastBody}` })));
    for (let delivery; cursor.head + (delivery ? 1 : 0) < cursor.log.end; delivery = t.deliveries.at(-1)) {
        const poll = receive(t, target);
        poll.catch(() => {}); // as in pushToPoll
        if (delivery) {
            await expectBacklogs(t);
            await sendAcks(t, [{ ...delivery, marks: [{ id: delivery.messages[0].id, status: 'completed' }] }]);
        }
        expectClaims(t, target, await poll, claim(t, [cursor], parameters), parameters);
    }
}

/* Pops of one message each, on both hosts at once. A loser may be empty although there is room, so lone pops take the rest. */
async function racePops(t, cursors) {
    const [{ group, flow }] = cursors;
    const target = (path) => popTarget(path, group, { batch: 1 });
    const targets = cursors.map(({ log }) => target(t.random.chance(0.5) ? queuePath(t) : partitionPath(t, log)));
    const received = (await Promise.all(targets.map((one, i) => receive(t, one, i % t.walk.hosts.length)))).flat();
    for (let more; (more = await receive(t, target(queuePath(t)))).length > 0;) received.push(...more);
    t.expect(`race of ${targets.join(' ')}`, received.length, Math.min(flow.places, flow.room));
    t.model.saw(`race: for ${flow.places < flow.room ? 'places' : 'messages'}`);
    return received;
}

async function popAll(t, cursors) {
    const [{ group, flow }] = cursors;
    const target = popTarget(t.random.pick([queuePath(t), '/pop']), group, { namespace: t.namespace, batch: 10000, partitions: t.model.logs.length });
    const received = await receive(t, target);
    const byPlaces = flow.room === Infinity;
    t.expect(target, byPlaces ? new Set(received.map(({ partition }) => partition)).size : received.length, byPlaces ? flow.places : flow.room);
    t.model.saw(`pop of several partitions: cut by ${byPlaces ? 'maxConcurrency' : 'rateLimit'}`);
    return received;
}

/* Asks for more than a group's limits admit. The server chooses the partitions, so only the amount is compared, and positions then undo the choice. */
export async function contend(t) {
    const ready = ({ group }) => t.model.cursorsOf(group).filter(({ state }) => state === 'ready');
    const flow = t.random.pick(t.model.flows.filter((one) => one.leavesChoice(ready(one), Infinity) && !ready(one).some((cursor) => cursor.suspectsPoison || cursor.repeatsId)));
    if (!flow) return false;
    const cursors = ready(flow);
    const hasOneLimit = flow.places === Infinity || flow.room === Infinity;
    const pops = t.random.pick([flow.leavesChoice(cursors, 1) && racePops, hasOneLimit && popAll].filter(Boolean));
    if (!pops) return false;
    flow.spend((await pops(t, cursors)).length);
    const positions = cursors.map(({ log, head }) => ({ queue: t.queue, consumerGroup: flow.group, partition: log.name, offset: log.toQueue(head) }));
    t.expect(`positions back to ${cursors.map(({ name, head }) => `${name}@${head}`)}`, (await t.call('POST', '/transaction', { positions })).success, true);
    for (const cursor of cursors) cursor.moveTo(cursor.head);
}
