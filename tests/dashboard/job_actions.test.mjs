// Waiting jobs: what their pages and the Timers page say about them, and what can be done there.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { HOUR, jobQueue, jobRoutes, wide, workOff } from '../lib/jobs.mjs';
import { unique, until, useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('dashboard on waiting jobs', () => {
    const c = useQueen({ workers: 1 });
    let browser, ui;
    const column = (title) => ui.page.locator(`td[data-title="${title}"]`).allTextContents();
    const schedule = (queue, payload, flow) => c.queen.pushItems([{ queue, transactionId: 'a', payload, delaySeconds: HOUR, flow }]);
    const job = async (queue, id) => (await jobRoutes(c.queen, queue).get(id)).json;

    /* Makes a queue whose jobs have failed with these errors. */
    async function failedQueue(errors, status = 'failed') {
        const ids = Object.keys(errors), queue = await jobQueue(c.queen, ids, { retryDelay: HOUR * 1000 });
        await (await c.queen.take(queue, ids, wide(ids.length))).ack(ids.map((id) => [id, status, errors[id]]), status === 'failed' ? { delaySeconds: HOUR } : {});
        return queue;
    }

    before(async () => {
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    afterEach(() => ui.assertClean());
    after(() => browser?.close());

    it('cancels a job on the Timers page as on its own', async () => {
        const queue = await jobQueue(c.queen, []), key = unique('flow');
        await schedule(queue, 'first', { key });
        await ui.visit('timers', { queue });
        await ui.press('Cancel');
        await ui.confirm('Cancel 1 timer?', 'Cancel timer', 'Cancelled 1 timer');
        await ui.visit('flow', { key });
        assert.deepEqual([await column('State'), await column('Payload')], [['cancelled'], ['"first"']]);
    });

    it('opens the cancelled job whose id was added again', async () => {
        const queue = await jobQueue(c.queen, []);
        await schedule(queue, 'first');
        await jobRoutes(c.queen, queue).cancel('a');
        await schedule(queue, 'second');
        for (const [page, query] of [['queue', { state: 'cancelled' }], ['search', { transactionId: 'a' }]]) {
            await ui.visit(page, { queue, ...query });
            await ui.row('first').getByRole('link', { name: 'a', exact: true }).click();
            await ui.sees('Job of');
            await ui.loaded();
            assert.deepEqual([await column('State'), await column('')], [['cancelled'], ['']], page);
        }
    });

    for (const other of ['retrying', 'running']) {
        it(`cancels only the scheduled job of an id that is also ${other}, and keeps showing it`, async () => {
            const queue = await jobQueue(c.queen, ['a'], { dedupWindowSeconds: 0 }), first = await c.queen.take(queue, ['a']);
            if (other === 'retrying') await first.ack([['a', 'failed']], { delaySeconds: HOUR });
            await schedule(queue, 'second');
            await ui.visit('job', { queue, transactionId: 'a' });
            await ui.press('Cancel');
            await ui.confirm('Cancel 1 job?', 'Cancel 1 job', 'Cancelled 1 job');
            await until(async () => (await column('State'))[0] !== 'scheduled', 'the page has changed');
            assert.deepEqual([await column('State'), (await job(queue, 'a')).state], [['cancelled'], other]);
        });
    }

    it('moves a job to a local time', async () => {
        const queue = await jobQueue(c.queen, []), day = new Date(Date.now() + 48 * HOUR * 1000).toISOString().slice(0, 10);
        await schedule(queue, 'first');
        await ui.visit('job', { queue, transactionId: 'a' });
        await ui.press('Move');
        await ui.type('New time', '9999-01-01T12:30');
        await ui.press('Move 1 job');
        await ui.dialog.locator('[role=alert], table').waitFor();
        assert.deepEqual(await ui.dialog.locator('input').evaluateAll((inputs) => inputs.map(({ value }) => value)), ['9999-01-01T12:30'], 'a refusal keeps the input');
        await ui.type('New time', `${day}T12:30`);
        await ui.confirm('Move 1 job?', 'Move 1 job', 'Moved 1 job');
        assert.equal((await job(queue, 'a')).runAt, `${day}T03:30:00.000000Z`);
    });

    it('runs all retrying jobs with one error', async () => {
        const queue = await failedQueue({ a: 'order 1 is late', b: 'declined', c: 'order 2 is late' });
        await ui.visit('queue', { queue, tab: 'jobs', state: 'retrying', cause: 'order <*> is late' });
        await ui.press('Run all');
        await ui.confirm('order <*> is late', 'Run 2 jobs', 'Released 2 jobs');
        assert.equal((await job(queue, 'b')).state, 'retrying');
    });

    it('lists retries among the timers only on request, without their keys and stack traces', async () => {
        const queue = await failedQueue({ b: 'Error: not equal\n- a: 2\n    at f (a.js:1:2)' });
        await schedule(queue, 'first');
        await ui.visit('timers', { queue });
        assert.deepEqual(await column('Key'), ['a']);
        await ui.page.getByLabel('Retries').selectOption('Listed');
        await ui.sees('Retry of b');
        assert.deepEqual(await column('Last error'), ['–', 'Error: not equal']);
        await c.queen.pushItems([{ queue, transactionId: 'b', payload: 1, delaySeconds: HOUR }]);
        await ui.follow('b');
        await ui.sees('Job of');
        await ui.loaded();
        assert.deepEqual(await column('State'), ['retrying']);
    });

    it('keeps errors apart that begin with a line break', async () => {
        const queue = await failedQueue({ a: '\ndisk full', b: '\nno route', c: 'Error: \nbad call', d: 'Error: \nbad key' }, 'dlq');
        for (const cause of ['no route', 'Error: bad key']) {
            await ui.visit('dead-letters', { queue });
            assert.deepEqual((await column('Reason')).sort(), ['Error: bad call', 'Error: bad key', 'disk full', 'no route']);
            await ui.follow(cause);
            await ui.sees('Dead letters of');
            await ui.loaded();
            assert.equal((await column('Message')).length, 1);
        }
    });

    it('shows a cooldown, and a pause on every page of a job', async () => {
        const queue = await jobQueue(c.queen, []), flow = { key: unique('flow'), concurrency: 1, cooldownSeconds: HOUR };
        await c.queen.pushItems(['a', 'b'].map((transactionId) => ({ queue, transactionId, payload: 1, flow })));
        await workOff(c.queen, queue, 1);
        await c.queen.configure(queue, { paused: true });
        await until(async () => (await job(queue, 'b')).flow.inCooldown, 'the cooldown has begun');
        await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');
        for (const page of ['job', 'flow', 'queue', 'jobs']) {
            await ui.visit(page, { queue, transactionId: 'b', key: flow.key });
            await ui.sees('queue paused');
            if (page !== 'jobs') await ui.sees('waits for a cooldown');
        }
    });
});
