// Finding trouble and jobs in an application with 200 tasks: the Jobs page and the search.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { flowKey } from '../lib/flow_key.mjs';
import { startInstance } from '../lib/instance.mjs';
import { HOUR, jobIds, jobQueue, jobRoutes, wide } from '../lib/jobs.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { debounce, WAITING_STATES, waitingJobs } from '../lib/waiting_jobs.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const task = (name) => `storefront.apps.customer_accounts.notifications.tasks.send_subscription_reminder_${name}`;
const IDLE = jobIds(195, 'a').map(task);
const OPTIONS = { profile: 'jobs', leaseTime: HOUR, retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR };

describe('the dashboard with many tasks', () => {
    let instance;
    let browser;
    let queen;
    let ui;
    const card = (name) => ui.page.getByRole('region', { name, exact: true });
    const column = (name, title) => card(name).locator(`[data-title=${title}] > :first-child`).allInnerTexts();
    const measure = () => until(async () => (await queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');

    /* With a status, each job ends with an error of its own. */
    async function startJobs(queue, count, status) {
        const ids = jobIds(count, '0195f3a2-7c1e-7000-8000-0000000000');
        await queen.configure(queue, OPTIONS);
        await queen.push(queue, ids);
        const batch = await queen.take(queue, ids, wide(count));
        if (status) await batch.ack(ids.map((id, i) => [id, status, `no${' way'.repeat(i)}`]));
    }

    async function turn(name, button, range) {
        await ui.press(button, card(name));
        await ui.sees(range, card(name));
    }

    before(async () => {
        instance = await startInstance({ workers: 1 });
        queen = new Queen(instance);
        await instance.psql(`insert into queen.queues (name, lease_scope) select unnest('{${IDLE}}'::text[]), 'message'`);
        await queen.configure(task('scheduled'), OPTIONS);
        await debounce(queen, { queue: task('scheduled'), timerKey: 'k', data: 1 });
        await startJobs(task('busy'), 12);
        await startJobs(task('retrying'), 1, 'failed');
        await startJobs(task('with_dead'), 11, 'dlq');
        await measure();
        await startJobs(task('with_dead_unmeasured'), 1, 'dlq');
        browser = await launch();
        ui = await Dashboard.open(browser, instance.url);
    });
    afterEach(() => ui.assertClean());
    after(async () => {
        await browser?.close();
        queen?.close();
        await instance?.stop();
    });

    it('puts trouble first, also before it is measured, and idle queues last', async () => {
        await ui.visit('jobs');
        const first = ['with_dead', 'with_dead_unmeasured', 'retrying', 'busy', 'scheduled', 'a0'];
        assert.deepEqual((await column('Job queues', 'Queue')).slice(0, 6), first.map(task));
        assert.deepEqual(await card('Job queues').locator('.badge').allInnerTexts(), ['dead', 'dead', 'failing']);
        const overflows = await ui.page.locator('.scroll').evaluateAll((all) => all.map((e) => e.scrollWidth - e.clientWidth));
        assert.deepEqual(overflows, [0, 0, 0], 'long names hide no column');
        await card('Job queues').locator('.badge').first().click();
        await ui.sees('Dead 11', ui.page.locator('.job-states [aria-current]'));
    });

    it('keeps the order of the route without sort', async () => {
        const [first] = (await queen.get('/api/v1/resources/jobs')).json.queues;
        assert.deepEqual([first.queue, first.trouble], [task('busy'), undefined]);
    });

    it('pages through each list', async () => {
        await ui.visit('jobs');
        for (const [name, title, range, distinct] of [
            ['Job queues', 'Queue', '11–20 of 200', 20],
            ['Running', 'Job', '11–12 of 12', 12],
            ['Failing, by error', 'Error', '11–13 of 13', 11],
        ]) {
            const first = await column(name, title);
            await turn(name, 'Next', range);
            assert.equal(new Set([...first, ...await column(name, title)]).size, distinct);
        }
        await jobRoutes(queen, task('with_dead')).all('run', 'dead');
        await turn('Running', 'Previous', '1–10 of 12');
        assert.deepEqual(await column('Failing, by error', 'Error'), ['no', 'no'], 'a list that has shrunk starts again');
    });

    it('neither repeats nor skips a row on the next page when the order changes', async () => {
        await ui.visit('jobs');
        const first = await column('Job queues', 'Queue');
        const order = (await queen.get('/api/v1/resources/jobs?sort=trouble&limit=20')).json.queues.map(({ queue }) => queue);
        const rising = order.at(-1);
        await startJobs(rising, 1, 'dlq');
        await turn('Job queues', 'Next', '11–20 of 200');
        assert.deepEqual([...first, ...await column('Job queues', 'Queue')].sort(), order.toSorted());
        await jobRoutes(queen, rising).all('run', 'dead');
    });

    it('filters all lists by part of a name, from their first page', async () => {
        await ui.visit('jobs');
        await turn('Job queues', 'Next', '11–20 of 200');
        await ui.type('Queue', 'Reminder_A1');
        await ui.sees('1–10 of 106');
        await ui.page.reload();
        for (const text of ['1–10 of 106', 'No job is failing', 'No job is running']) await ui.sees(text);
        await ui.type('Queue', '%');
        await ui.sees('There is no job queue');
    });

    it('puts a blocked flow before dead jobs', async () => {
        const flow = await flowKey(queen);
        await flow.push('a', {}, { delaySeconds: HOUR });
        await flow.push('z', { after: 'completed' });
        await flow.jobs.cancel('a');
        await flow.is({ a: 'failed', z: 'held' });
        await measure();
        await ui.visit('jobs');
        const badges = await card('Job queues').locator('.badge', { hasNotText: 'no worker' }).allInnerTexts();
        assert.deepEqual(badges, ['flow blocked', 'dead', 'failing']);
    });

    it('finds a job wherever it waits, and opens it', async () => {
        await waitingJobs(queen, { customer: 'c-4711' });
        await debounce(queen, { queue: task('undefined'), timerKey: 'plain', data: 'c-4711' });
        for (const [id, state] of Object.entries(WAITING_STATES)) {
            await ui.visit('search', { text: 'c-4711' });
            await ui.sees('Finished. Found 8 messages');
            const row = ui.page.locator('tr', { has: ui.page.getByRole('link', { name: id, exact: true }) });
            assert.equal(await row.locator('.badge').innerText(), state === 'ready' ? 'pending' : state);
            await ui.follow(id);
            assert.equal(await card('State').locator('.badge').innerText(), state);
        }
        await ui.visit('search', { text: 'c-4711' });
        await ui.follow('plain');
        await ui.row('plain').getByRole('button', { name: 'Cancel' }).waitFor();
    });

    it('lists a job once although it fires during the search', async () => {
        const queue = await jobQueue(queen, []);
        await queen.pushItems(jobIds(51).map((transactionId) => ({ queue, transactionId, payload: 'soon', delaySeconds: HOUR })));
        await ui.visit('search', { queue, text: 'soon' });
        await ui.sees('Stopped. Found 50 messages');
        await jobRoutes(queen, queue).run('j0');
        await ui.press('Continue');
        await ui.sees('Finished. Found 51 messages');
        assert.equal(await ui.row('scheduled').count(), 50);
    });
});
