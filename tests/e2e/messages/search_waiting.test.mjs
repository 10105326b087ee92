// A search with includeWaiting, and queenctl search: the jobs that wait outside the log.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { before, describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_jobs.mjs';
import { flowKey } from '../../lib/flow_key.mjs';
import { HOUR, jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { QUEUE_MODE, unique, useQueen } from '../../lib/queen.mjs';
import { search, searchTarget } from '../../lib/search.mjs';
import { debounce, WAITING_STATES, waitingJobs } from '../../lib/waiting_jobs.mjs';
import { finish, jsonLines } from '../ctl/program.mjs';
import { startRelay } from '../docs/relay.mjs';

describe('a search for waiting jobs', () => {
    const c = useQueen({ env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
    const find = (parameters, options) => search(c.queen, { includeWaiting: true, ...parameters }, options);
    const stateOf = (hit) => (hit.timer ?? hit.groups[0]).state;
    const text = unique('customer');
    let queue;

    async function scheduledJobs(ids, payload = 'later') {
        const name = await jobQueue(c.queen, []);
        await c.queen.pushItems(ids.map((transactionId) => ({ queue: name, transactionId, payload, delaySeconds: HOUR })));
        return name;
    }

    before(async () => {
        queue = await waitingJobs(c.queen, { text }, { encryptionEnabled: true });
    });

    it('finds each encrypted job once with its state, in steps of any size', async () => {
        const expected = Object.entries({ ...WAITING_STATES, replayed: 'pending' }).sort();
        for (const parameters of [{}, { limit: 1 }, { queue, limit: 2 }, { queue, partition: 'Default', limit: 5 }]) {
            const { messages, progress } = await find({ text, ...parameters });
            assert.deepEqual(messages.map((hit) => [hit.transactionId, stateOf(hit)]).sort(), expected);
            assert.ok(messages.every((hit) => hit.isEncrypted && hit.data.text === text));
            assert.deepEqual(progress, { scanned: 7, total: 7, counting: false });
        }
    });

    it('finds each job by its id, and agrees with the job route', async () => {
        for (const transactionId of Object.keys(WAITING_STATES)) {
            const { messages: [hit], ids, progress } = await find({ queue, transactionId });
            const job = (await jobRoutes(c.queen, queue).get(transactionId)).json;
            assert.deepEqual([ids, progress.scanned], [[transactionId], 7]);
            for (const name of ['id', 'partition', 'partitionId', 'offset', 'createdAt']) assert.equal(hit[name], job[name]);
            if (hit.timer) assert.equal(hit.timer.runAt, job.runAt);
        }
    });

    it('filters by header, partition and time', async () => {
        assert.deepEqual((await find({ queue, header: 'kind:reminder' })).ids, ['scheduled']);
        assert.deepEqual((await find({ text, partition: 'other' })).ids, []);
        const [{ createdAt }] = (await find({ queue, transactionId: 'debounced' })).messages;
        assert.deepEqual((await find({ text, from: createdAt, to: createdAt })).ids, ['debounced']);
    });

    it('needs the opt-in, and refuses a wrong one', async () => {
        assert.deepEqual((await search(c.queen, { text })).ids, ['retrying']);
        const answer = await c.queen.get(searchTarget({ text, includeWaiting: 'please' }));
        assert.match(answer.json.error, /includeWaiting/);
    });

    it('keeps tenants apart, and finds the timers of a queue that does not exist yet', async () => {
        const tenant = { headers: { 'x-queen-tenant': randomUUID() } };
        for (const name of [queue, 'other']) await debounce(c.queen, { queue: name, timerKey: 'own', data: text }, tenant);
        const { messages, progress } = await find({ text, limit: 1 }, tenant);
        assert.deepEqual(messages.map((hit) => [hit.queue, hit.timer.isJob]), [[queue, false], ['other', false]]);
        assert.equal(progress.total, 2);
        assert.deepEqual((await find({ text, queue }, tenant)).ids, ['own']);
        assert.deepEqual((await find({ transactionId: 'own' })).ids, []);
    });

    it('shows a job that delayedProcessing holds as scheduled', async () => {
        const delayed = await jobQueue(c.queen, ['a'], { delayedProcessing: HOUR });
        await c.queen.nothing(delayed);
        assert.deepEqual((await find({ queue: delayed, transactionId: 'a' })).messages.map(stateOf), ['scheduled']);
    });

    for (const onlyFailedGroup of [false, true]) {
        it(`finds a held replay by its original's id, with onlyFailedGroup ${onlyFailedGroup}`, async () => {
            const flow = await flowKey(c.queen);
            await flow.push('ab', { concurrency: 1 });
            await flow.ack(await flow.take('a'), 'dlq');
            await flow.take('b');
            const [letter] = await deadLetters(c.queen, flow.queue);
            await c.queen.post(`/api/v1/dlq/${letter.id}/replay`, { onlyFailedGroup });
            const { out } = await finish(c, ['search', flow.queue, '--transaction-id', 'a', '--json']);
            const [{ timer }, original] = jsonLines(out);
            assert.deepEqual([timer.state, timer.consumerGroup], ['held', onlyFailedGroup ? QUEUE_MODE : undefined]);
            assert.equal(original.offset, 0);
        });
    }

    it('finds the jobs that fire, move or are cancelled between its steps', async () => {
        const name = await scheduledJobs(['a', 'b', 'c', 'd']);
        const jobs = jobRoutes(c.queen, name);
        async function between(steps) {
            if (steps.length > 1) return;
            await jobs.run('b');
            await jobs.cancel('c');
            await debounce(c.queen, { queue: name, timerKey: 'd', data: 'later', delaySeconds: HOUR / 2 });
        }
        const { ids, steps } = await find({ queue: name, text: 'later', limit: 1 }, { between });
        assert.deepEqual(ids, ['a', 'd', 'c', 'b']);
        assert.deepEqual(steps[0].progress, { scanned: 1, total: 4, counting: true });
    });

    it('ends a step at 4 MiB, and queenctl prints a job once although it fires meanwhile', async (t) => {
        const name = await scheduledJobs([...'abcde'], 'large'.repeat(190000));
        const url = await startRelay(t, c.instance.url, async (request) => {
            if (request.url.includes('cursor=')) await jobRoutes(c.queen, name).run('a');
        });
        const { out } = await finish(c, ['search', name, '--text', 'large', '--json', '--url', url]);
        assert.deepEqual(jsonLines(out).map((hit) => hit.transactionId), [...'abcde']);
        assert.equal((await jobRoutes(c.queen, name).get('a')).json.state, 'ready');
    });

    it('is printed by queenctl, whose push skips the hits that have not reached the log', async () => {
        const { out, err } = await finish(c, ['search', queue, '--text', text]);
        assert.match(out, /transaction debounced\n.*\n.*\n {2}due: +\d{4}.*\n {2}all groups: scheduled\n/);
        assert.match(out, /transaction held\n.*\n.*\n {2}all groups: held\n/);
        assert.match(out, /transaction replayed\n.*only its replay is left/);
        assert.match(err, /Searched 7 of 7 messages, found 7\./);
        const lines = await finish(c, ['search', queue, '--text', text, '--json']);
        const step = await c.queen.get(searchTarget({ queue, text, includeWaiting: true }));
        for (const input of [lines.out, step.text]) {
            const copy = unique();
            const pushed = await finish(c, ['push', copy, '--items'], { input, warns: true });
            assert.deepEqual((await find({ queue: copy, text })).ids.sort(), ['replayed', 'retrying']);
            assert.match(pushed.err, /have not reached the log: 5$/m);
        }
    });
});
