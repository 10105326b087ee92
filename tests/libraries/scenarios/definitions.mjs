// How a worker sends the definitions of its tasks. The form runs a task driver.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import { answer, startRelay } from '../../e2e/docs/relay.mjs';
import { ageDefinitions } from '../../lib/internals/definitions.mjs';
import { unique } from '../../lib/queen.mjs';
import { jobsOf, stop } from '../form.mjs';

const ONGOING_WORK = /\/v1\/(pop\/|ack|lease\/|workers\/[^/]*$)/;

/* Makes a relay give this refusal to the definitions that include the queue. */
export function refuseDefinition({ queen }, queue, refusal) {
    return async (request, response) => {
        if (!request.url.includes('/definitions')) return false;
        const body = await text(request);
        if (body.includes(queue)) return refusal(response);
        const { status, json } = await queen.post(request.url, JSON.parse(body));
        return answer(status, json)(response);
    };
}

export function definitionScenarios(form) {
    const { context } = form;
    const { add } = jobsOf(context);
    const stored = async (queue) => (await context.queen.get(`/api/v1/export?queue=${queue}`)).json.queues[queue];

    /* Resolves when the worker has started a job of this queue. `requests` has those that prepared it. */
    async function startWorker(t, queue, tasks, intercept = () => false) {
        const [id] = await add(queue, [0]);
        const requests = [];
        const QUEEN_URL = await startRelay(t, context.instance.url, (request, response) => {
            if (!ONGOING_WORK.test(request.url)) requests.push(request.url);
            return intercept(request, response);
        });
        const worker = form.worker(t, tasks, {}, { QUEEN_URL });
        await worker.says(id);
        return { worker, requests };
    }

    it('prepares 100 tasks in a request, and uses the oldest group', async (t) => {
        const queue = await form.queue();
        for (const consumerGroup of ['z', 'a']) await context.queen.pop(queue, { consumerGroup });
        const names = [...Array.from({ length: 199 }, () => unique()), queue];
        const tasks = Object.fromEntries(names.map((name) => [name, { retryLimit: 5 }]));
        const { worker, requests } = await startWorker(t, queue, tasks);
        await stop(worker);
        assert.equal(requests.length, 2, requests.join('\n'));
        assert.match(worker.out, /2 consumer groups; the oldest, z, is used/);
        for (const name of [names[0], queue]) assert.equal((await stored(name)).options.retryLimit, 5);
    });

    it('runs a task without its definition if the grants allow only to consume', async (t) => {
        const queue = await form.queue();
        const missing = unique();
        const grant = (name) => ({ kind: 'queue', name: `=${name}`, partition: '*', group: '*', key: '*', ops: ['consume'] });
        const confine = (request) => void (request.headers['x-queen-scope'] = JSON.stringify({ v: 1, layers: [[grant(queue), grant(missing)]] }));
        const { worker } = await startWorker(t, queue, { [missing]: {}, [queue]: { retryLimit: 9 } }, confine);
        await worker.says(`may not define ${queue}`);
        await worker.until(() => new RegExp(`cannot poll.*404.*\\(for ${missing}\\)`).test(worker.out), 'the missing queue is named');
        assert.equal((await stored(queue)).options.retryLimit, undefined);
        await context.queen.configure(missing, { profile: 'jobs' });
        await worker.says((await add(missing, [0]))[0]);
    });

    it('runs the other tasks of a request that the broker refuses', async (t) => {
        const queue = await form.queue();
        const broken = unique();
        const schedules = { tick: { cron: 'never', payload: 0 } };
        const { worker } = await startWorker(t, queue, { [broken]: { schedules }, [queue]: {} });
        assert.match(worker.out, new RegExp(`cannot poll.*400.*\\(for ${broken}\\)`));
    });

    it('runs the other tasks while a deleted queue cannot be created again', async (t) => {
        const kept = await form.queue();
        const deleted = await form.queue();
        let isRefusing = false;
        const refuse = refuseDefinition(context, deleted, answer(403, { error: 'too many queues' }));
        const refuseDeleted = (request, response) => isRefusing && refuse(request, response);
        // A poll looks at the deleted queue first.
        const { worker } = await startWorker(t, kept, { [deleted]: { priority: 1 }, [kept]: {} }, refuseDeleted);
        const runJob = async (queue) => worker.says((await add(queue, [0]))[0]);
        const reports = (health) => worker.until(() => worker.child.kill('SIGUSR2') && worker.out.includes(health));

        isRefusing = true;
        await context.queen.delete(deleted);
        await add(kept, [0]); // It ends the open poll.
        await worker.says(`(for ${deleted})`);
        await runJob(kept);
        await reports('healthy false');

        isRefusing = false;
        await reports('healthy true');
        await runJob(deleted);
    });

    it('restores its definition when a later worker has stopped, and logs each change', async (t) => {
        const queue = await form.queue();
        const schedules = { yearly: { cron: '0 0 1 1 *', payload: 0 } };
        const { worker: current } = await startWorker(t, queue, { [queue]: { maxConcurrency: 7, schedules } });
        const defined = await stored(queue);

        const old = form.worker(t, { [queue]: {} });
        await old.until(async () => (await context.queen.get(`/api/v1/workers?queue=${queue}`)).json.total === 2);
        assert.deepEqual((await stored(queue)).schedules, {});
        await stop(old);
        await ageDefinitions(context.instance, queue, 30);
        await add(queue, ['hold']); // A new lease brings the next heartbeat forward.
        await current.says(`definition of ${queue} has changed maxConcurrency from null to 7`);
        await current.says(`definition of ${queue} has set the schedule yearly`);
        assert.deepEqual(await stored(queue), defined);
    });
}
