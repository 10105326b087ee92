// The steps that add jobs to flows, and that act on held jobs. The walk follows the releases after every step.
import { outboxIsEmpty } from '../../internals/outbox.mjs';
import { query } from '../../queen.mjs';
import { until } from '../../wait.mjs';
import { HOUR } from '../options.mjs';
import { GROUPS } from '../tenant.mjs';
import { awaitKey, followReleases, idOf, storeReleased } from './releases.mjs';
import { ack, completeAll, liveDeliveries, pop } from './steps_consume.mjs';
import { someMessage, wasRefused } from './steps_produce.mjs';

const STEPS_FOR_A_KEY = 60; // a new key has no failures
const MOST_HELD = 4; // a key with more gets no push
const MOST_CALLS = 8;
const AFTER = [{ after: 'completed' }, { after: 'ended' }];
const COOLING = [{ concurrency: 1, cooldownSeconds: HOUR / 2 }, { concurrency: 2, cooldownSeconds: 1.5 * HOUR }];
const LIMITS = [{ concurrency: 1 }, { concurrency: 2 }];
// The flows that the jobs of a key choose from
const SHAPES = [LIMITS, [{}, {}, ...AFTER], COOLING, AFTER, [{}, ...LIMITS, ...COOLING, ...AFTER]];

const takesFlows = ({ model }) => model.target(model.jobs) === model.jobs;
const itemOf = (t, { id, body, flow, delaySeconds }) => ({ queue: t.queue, transactionId: id, payload: body, flow, delaySeconds });
const textOf = (members) => members.map(({ id, flow, delaySeconds }) => `${id} ${JSON.stringify(flow)}${delaySeconds ? ' delayed' : ''}`).join(', ');
const newMember = (t, flow, delaySeconds) => ({ ...someMessage(t, t.model.jobs), flow, delaySeconds });

/* Each way resolves to the echoes of the members that it has stored. */
const WAYS = Object.entries({
    async 'by a push'(t, members) {
        const answer = await t.request('POST', '/push', { items: members.map((member) => itemOf(t, member)) });
        if (wasRefused(t, answer, members.length, 0)) return [];
        return answer.status === 201 ? answer.json.map(({ status, flow }) => status === 'queued' && flow) : [answer.text];
    },
    async 'in a transaction'(t, members) {
        const answer = await t.request('POST', '/transaction', { operations: [{ type: 'push', items: members.map((member) => itemOf(t, member)) }] });
        if (wasRefused(t, answer, members.length, 0)) return [];
        return answer.json.success ? answer.json.results.map(({ flow }) => flow) : [answer.text];
    },
    async 'from SQL'(t, members) {
        const { instance } = t.walk.hosts[0], tenant = t.headers['x-queen-tenant'];
        await instance.psql(members.map(({ id, body, flow, delaySeconds }) => `select queen.push_flow${tenant ? `_as('${tenant}', ` : '('}'${t.queue}',
            to_jsonb('${body}'::text), '${JSON.stringify(flow)}', '${id}'${delaySeconds ? `, delay_seconds => ${delaySeconds}` : ''})`).join(';'));
        await until(() => outboxIsEmpty(instance), 'the outbox is empty');
        return members.map(({ flow }) => flow);
    },
});

async function add(t, members) {
    const [way, send] = t.random.pick([...WAYS, WAYS[0]]), echoes = await send(t, members);
    if (echoes.length === 0) return;
    t.expect(`add ${textOf(members)} ${way}`, echoes, members.map(({ flow }) => flow));
    for (const member of members) t.model.keys.add(member);
    t.model.saw(`flow added: ${way}`);
}

export function pushFlow(t) {
    const { random, walk } = t, number = walk.seed + Math.floor(walk.steps / STEPS_FOR_A_KEY) + random.below(3), key = `${t.queue}.${number}`;
    if (!takesFlows(t) || t.model.keys.inState('held', key).length > MOST_HELD) return false;
    const shape = SHAPES[number % SHAPES.length];
    return add(t, Array.from({ length: 1 + random.below(3) }, () => {
        // Hours pass at once, so a delayed job with only a key would race with the others for a place.
        const flow = random.pick(shape), mayWait = flow.concurrency || flow.after || !shape.some(({ concurrency }) => concurrency);
        return newMember(t, { key, ...flow }, mayWait && random.chance(0.12) ? HOUR / 2 : undefined);
    }));
}

/* For a waiting poll, which may end the job before the walk could see it open. */
export async function pushToNewKey(t) {
    await add(t, [newMember(t, { key: `${t.queue}.alone${t.lastBody}`, ...t.random.pick([...LIMITS, ...AFTER]) })]);
    storeReleased(t, t.model.keys.release());
}

/* A producer's repeat is a duplicate in every state of its job, and leaves the key as it is. */
export async function repeatFlow(t) {
    const { jobs, keys } = t.model;
    const member = t.random.pick(keys.members.filter((one) => !keys.hasReplay(one.id) && (one.log ? jobs.isDuplicate(one.id) : keys.keepsId(one))));
    if (!member || !takesFlows(t)) return false;
    const answer = await t.request('POST', '/push', { items: [itemOf(t, member)] });
    if (wasRefused(t, answer, 1, 0)) return false;
    t.expect(`repeat of the ${member.state} ${member.id}`, answer.json[0]?.status, 'duplicate');
    return awaitKey(t, member.flow.key);
}

/* The id of a job that failed before its release is free after its dedup window, or at once if it had a delay. The new job replaces the failure. */
export async function addAgain(t) {
    const { keys } = t.model, member = t.random.pick(keys.inState('failed').filter((one) => !one.log && !one.replay && !keys.keepsId(one)));
    if (!member || !takesFlows(t)) return false;
    await add(t, [{ ...newMember(t, member.flow), id: member.id }]);
    t.model.saw('flow job: added again');
}

/* A member adds another with its ack, so an `after` job must go on waiting. */
export async function addWithAck(t) {
    const { model } = t, running = liveDeliveries(t).filter(({ cursor }) => cursor.log === model.jobs).flatMap(({ cursor, lease, messages }) => (
        model.keys.inState('open').filter(({ log, offset }) => log === cursor.log && cursor.rows.heldBy(lease).some((row) => row.offset === offset))
            .map(({ flow, offset }) => ({ cursor, lease, flow, message: messages.find((message) => message.offset === offset) }))));
    if (running.length === 0 || !takesFlows(t)) return false;
    const { cursor, lease, flow, message: { id, offset, partitionId } } = t.random.pick(running), child = newMember(t, flow.after ? { key: flow.key } : flow);
    const { success } = await t.call('POST', '/transaction', { operations: [
        { type: 'ack', transactionId: id, partitionId, leaseId: lease.id, consumerGroup: cursor.group }, { type: 'push', items: [itemOf(t, child)] }] });
    t.expect(`complete ${id} in ${cursor.name}, and add ${textOf([child])}`, success, true);
    cursor.ack(lease, [{ id, offset, status: 'completed' }]);
    model.keys.add(child);
}

/* Works towards the end of an open job in both groups, which other steps seldom reach. */
export async function advanceFlow(t) {
    const member = t.random.pick(t.model.keys.inState('open'));
    if (!member) return false;
    for (const cursor of t.model.cursorsOn(member.log)) {
        for (let calls = 0; calls < MOST_CALLS && (member.outcomes.get(cursor) ?? 'open') === 'open'; calls++) {
            const delivery = liveDeliveries(t).findLast((one) => one.cursor === cursor && (one.isBatch || one.messages.some(({ offset }) => offset === member.offset)));
            if (delivery) await (t.random.chance(0.7) ? completeAll(t, [delivery]) : ack(t, delivery));
            else if (cursor.isClaimable) await pop(t, cursor.group, 'Default');
            await followReleases(t);
        }
    }
}

/* Moves a group back to a job that has ended, which the other seeks seldom do. */
export async function rewindFlow(t) {
    const { model, random } = t, cursor = random.pick(model.cursorsOn(model.jobs));
    const isBehind = ({ log, offset }) => log === cursor.log && offset >= log.start && offset < cursor.next;
    const member = random.pick(model.keys.members.filter((one) => one.state !== 'open' && isBehind(one)));
    if (!member || !takesFlows(t)) return false;
    model.position(cursor, member.offset, null);
    model.ledger.forgive();
    const positions = [{ queue: t.queue, partition: 'Default', consumerGroup: cursor.group, offset: member.offset }];
    t.expect(`rewind ${cursor.name} to ${member.id}@${member.offset}`, (await t.call('POST', '/transaction', { positions })).success, true);
}

/* A run releases the job, also above its limit or before its condition. */
export async function actOnHeld(t) {
    const { keys } = t.model, member = t.random.pick(keys.inState('held').filter(({ replay }) => !replay)), action = t.random.pick(['run', 'cancel']);
    if (!member) return false;
    t.expect(`${action} held ${member.id}`, (await t.call('POST', `/jobs/${t.queue}/${member.id}/${action}`, {})).changed, true);
    t.model.saw(`held job: ${action}`);
    if (action === 'cancel') return keys.drop([member], true);
    member.state = 'open';
    return storeReleased(t, [member]);
}

/* A moved job waits for its new time, and then for its key. Those behind it move up. */
export async function moveHeld(t) {
    const { model } = t, member = t.random.pick(model.keys.inState('held').filter(({ replay, flow }) => !replay && (flow.concurrency || flow.after)));
    if (!member) return false;
    t.expect(`move held ${member.id}`, (await t.call('POST', `/jobs/${t.queue}/${member.id}/move`, { delaySeconds: HOUR / 2 })).changed, true);
    model.keys.move(member, HOUR / 2);
}

export async function listHeld(t) {
    const { keys } = t.model, { jobs } = await t.call('GET', `/jobs/${t.queue}${query({ consumerGroup: t.random.pick(GROUPS), state: 'held', limit: 1000 })}`);
    for (const { flow } of jobs) delete flow?.inCooldown; // it follows the keeper's counts, which may lag
    t.expect('held jobs', Object.fromEntries(jobs.map((job) => [idOf(t, job), [job.state, job.data, job.flow]])),
        Object.fromEntries(keys.held.map((member) => [member.id, ['held', member.body, { ...member.flow, waitsFor: keys.waitsFor(member) }]])));
}

export function showFlow(t) {
    const member = t.random.pick(t.model.keys.members.slice(-30));
    return member !== undefined && awaitKey(t, member.flow.key);
}
