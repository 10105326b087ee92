// The steps that check the rules in docs/job-rules.md, "What a job queue promises". The ledger and every pop check them too.
import assert from 'node:assert/strict';
import { query } from '../../queen.mjs';
import { Unspecified } from '../ack.mjs';
import { resume } from '../steps_flow.mjs';
import { setOwnOptions } from '../steps_group.mjs';
import { GROUPS } from '../tenant.mjs';
import { jobOfId, mayBeHidden, OPEN_STATES, stateOf } from './states.mjs';
import { completeAll, isJobId, liveDeliveries, pop } from './steps_consume.mjs';
import { pushToNewKey } from './steps_flows.mjs';
import { configure, settleLetters } from './steps_operate.mjs';
import { push, pushFromSql, someMessage } from './steps_produce.mjs';
import { countJobs, run } from './steps_routes.mjs';

/** @typedef {import('../tenant.mjs').Tenant} Tenant */
/** @typedef {import('./job_cursor.mjs').JobCursor} JobCursor */

const MOST_CALLS = 100;

/** An id leads to its latest job, and the state shown is true. @param {Tenant} t */
export async function lookUp(t) {
    const { model, random } = t, cursor = random.pick(model.cursorsOn(model.jobs)), { log, rows } = cursor;
    const ids = log.messages.slice(model.firstJob).map(({ id }) => id), reused = ids.filter((id, i) => ids.indexOf(id) < i);
    const id = random.pick(random.pick([ids, ids.slice(-15), reused.slice(-5)]));
    if (!id || model.keys.hasReplay(id) || log.copies(id).some((offset) => rows.renamed.has(offset))) return false;
    if (reused.includes(id) && rows.inState('ready').some((row) => row.id === id)) throw new Unspecified('a reused id, one of whose jobs is ready again');
    const offset = jobOfId(cursor, id), state = offset === undefined ? 'gone' : stateOf(cursor, offset);
    if (mayBeHidden(cursor, id, offset)) throw new Unspecified('a reused id of an old job');
    const { status, json } = await t.request('GET', `/jobs/${t.queue}/${id}${query({ consumerGroup: cursor.group })}`);
    const withoutMessage = model.keys.showsCancelled(id) ? ['cancelled', null] : 404;
    t.expect(`look up ${id} in ${cursor.name}, of ${log.copies(id).map((one) => `${stateOf(cursor, one)}@${one}`)}, stored from ${log.start}`,
        status === 200 ? [json.state, json.offset] : status, state === 'gone' ? withoutMessage : [state, offset]);
    for (const name of [state, `${model.options.jobHistory ? 'with' : 'without'} a history`]) model.saw(`look-up: ${name}`);
    if (reused.includes(id)) model.saw(`look-up: ${offset === log.copies(id).at(-1) ? 'the latest' : 'an earlier'} job of an id`);
}

/** Each job is listed under its one state, so none that has ended is also dead or waiting. @param {Tenant} t */
export async function listStates(t) {
    const { model, random } = t, cursor = random.pick(model.cursorsOn(model.jobs)), state = random.pick([...OPEN_STATES, 'dead', 'dead']);
    await settleLetters(t);
    const { jobs } = await t.call('GET', `/jobs/${t.queue}${query({ consumerGroup: cursor.group, state, limit: 1000 })}`);
    const listed = jobs.filter(({ partitionId }) => partitionId && isJobId(partitionId)).map(({ offset }) => offset);
    t.expect(`${state} jobs of ${cursor.name}`, [...new Set(listed)].sort((a, b) => a - b),
        [...cursor.log.messages.keys()].filter((offset) => stateOf(cursor, offset) === state));
}

/** One call that brings the group nearer to a job and a free slot. @param {Tenant} t @param {JobCursor} cursor */
function makeWay(t, cursor) {
    const { hold } = cursor.flow, running = liveDeliveries(t).find((delivery) => delivery.cursor === cursor && delivery.messages.length === 1);
    t.model.saw(`poll waits for: ${hold ?? 'a job'}`);
    if (hold?.endsWith('paused')) return resume(t);
    const mayRelease = t.model.keys.inState('open').some(({ offset }) => offset === running?.messages[0].offset); // which would race with the poll
    if (hold === 'max_concurrency' && running && !mayRelease) return completeAll(t, [running]);
    const lifted = { maxConcurrency: null, rateLimit: null };
    if (hold) return Object.keys(lifted).some((name) => name in cursor.flow.own) ? setOwnOptions(t, cursor.flow, lifted) : configure(t, lifted);
    const ways = [() => pushFromSql(t), () => run(t), ...t.walk.withFlows ? [() => pushToNewKey(t)] : []];
    return t.random.pick(t.model.options.delayedProcessing ? [ways[1]] : [...ways, () => push(t, [someMessage(t)]), () => push(t, [someMessage(t)])])();
}

/** A poll that found nothing is answered once its group has a job and a free slot. @param {Tenant} t */
export function wakePoll(t) {
    const { model, random, walk } = t, isServed = (/** @type {string} */ group) => model.cursorsOf(group).some(({ isClaimable }) => isClaimable);
    const group = random.pick(GROUPS.filter((one) => !isServed(one))), cursors = model.cursorsOf(group), cursor = cursors.find(({ log }) => log === model.jobs);
    if (!cursor || model.target(model.jobs) !== model.jobs || cursors.some(({ rows }) => rows.exhausted.length > 0)) return false;
    const canRun = cursor.rows.inState('retrying').some(({ copiedAt }) => copiedAt === null);
    if (model.options.delayedProcessing && !cursor.hasWork && !canRun) return false;
    return pop(t, group, null, async () => {
        await countJobs(t); // gives the poll time to park, but the result is the same if it has not
        for (let calls = 0; !isServed(group); calls++) {
            assert.ok(calls < MOST_CALLS, `no call gives ${group} a job`);
            walk.host = random.below(walk.hosts.length);
            await makeWay(t, cursor);
        }
    });
}
