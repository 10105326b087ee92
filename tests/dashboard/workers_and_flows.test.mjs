// What the dashboard tells about workers, queues that none of them polls, and jobs that wait for their key.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, afterEach, before, describe, it } from 'node:test';
import { startInstance } from '../lib/instance.mjs';
import { passTime } from '../lib/internals/workers.mjs';
import { HOUR, jobQueue, jobRoutes } from '../lib/jobs.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const HOSTILE = `<b>a/b?c#d&e+%F "é'</b>${'W'.repeat(100)}`;
const PHONE = { width: 375, height: 620 };

describe('dashboard on workers and flows', () => {
    let instance, browser, queen, ui;
    const texts = (selector) => ui.page.locator(selector).allTextContents();
    const column = (title) => texts(`td[data-title="${title}"]`);
    const newQueue = (ids = []) => jobQueue(queen, ids, { leaseTime: HOUR });
    const add = (queue, ids, flow) => queen.pushItems(ids.map((transactionId) => ({ queue, transactionId, payload: { of: transactionId }, flow })));
    const measure = () => until(async () => (await queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');
    const becomes = (queue, id, state) => until(async () => (await jobRoutes(queen, queue).get(id)).json.state === state, `${id} is ${state}`);

    async function heartbeat(queue, host, leases = []) {
        const { status } = await queen.post(`/api/v1/workers/${randomUUID()}`, { kind: 'node', host, pid: 7, concurrency: 4, running: leases.length, queues: [{ queue }], leases });
        assert.ok(status < 300);
    }

    /* Checks that the page fits a phone, follows its first link of this name, and waits for the next page. */
    async function open(name) {
        assert.equal(await ui.page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
        assert.equal(await ui.page.locator('b').count(), 0, 'text was taken for markup');
        const title = await ui.page.locator('h1').elementHandle();
        await ui.page.locator('main').getByRole('link', { name, exact: true }).first().click();
        await title.waitForElementState('hidden');
        await ui.loaded();
    }

    before(async () => {
        instance = await startInstance({ workers: 1 });
        queen = new Queen(instance);
        browser = await launch();
        ui = await Dashboard.open(browser, instance.url);
        await ui.page.setViewportSize(PHONE);
    });
    afterEach(async () => {
        ui.assertClean();
        for (const { name } of (await queen.get('/api/v1/resources/queues')).json.queues) await queen.delete(name);
    });
    after(async () => {
        await browser?.close();
        queen?.close();
        await instance?.stop();
    });

    it('leads from a worker to its jobs with their payloads, and from a running job to its worker', async () => {
        const queue = await newQueue(), worker = `${HOSTILE} pid 7`;
        await add(queue, ['mine', 'theirs']);
        for (const [id, host] of [['mine', HOSTILE], ['theirs', 'second']]) await heartbeat(queue, host, [(await queen.take(queue, [id], { batch: 1 })).leaseId]);
        await heartbeat(await newQueue(), 'elsewhere');
        await ui.visit('workers');
        assert.equal(await ui.page.title(), 'Job workers · Queen');
        assert.deepEqual((await column('Host')).sort(), [worker, 'elsewhere pid 7', 'second pid 7']);
        await ui.visit('queue', { queue, tab: 'workers' });
        assert.deepEqual([await column('Queues'), await column('Running jobs')], [[queue, queue], ['1 of 4', '1 of 4']]);
        await open('1 of 4');
        assert.deepEqual(await column('Job'), ['mine']);
        for (const page of ['jobs', 'queue', 'job']) {
            await ui.visit(page, { queue, transactionId: 'mine' });
            await ui.sees('"of": "mine"');
            await open(worker);
            assert.deepEqual([await column('Host'), await column('Payload')], [[worker], ['{ "of": "mine" }']]);
        }
        await ui.visit('worker', { id: 'unknown' });
        await ui.sees('no longer listed');
    });

    it('leads from a queue to its stuck worker', async () => {
        const queue = await newQueue();
        const queues = [{ queue, stuck: true }, { queue: 'other' }];
        await queen.post(`/api/v1/workers/${randomUUID()}`, { kind: 'node', host: HOSTILE, pid: 7, queues });
        await ui.visit('queue', { queue });
        await ui.sees('can start no job of this queue');
        await open('See its job workers');
        assert.deepEqual([await column('State'), await column('Queues')], [['stuck'], [`${queue} (stuck)other`]]);
        await open(`${HOSTILE} pid 7`);
        await ui.sees('Restart it');
    });

    it('shows ready jobs that nobody polls for in red wherever their queue is, until a worker returns', async () => {
        const queue = await newQueue(['done', 'x', 'y']);
        await newQueue();
        await (await queen.take(queue, ['done'], { batch: 1 })).complete();
        await heartbeat(queue, HOSTILE);
        await passTime(instance, queue, 1200);
        await measure();
        for (const page of ['queues', 'jobs', 'groups', 'overview']) {
            await ui.visit(page);
            assert.deepEqual(await texts('td:has(.badge.bad)'), [`${queue} no worker`], page);
        }
        assert.deepEqual(await texts('.finding .badge'), ['no worker']);
        await ui.sees(/2 jobs ready, .* in \d+ min. Start or restart a worker/);
        await open('See its job workers');
        assert.deepEqual(await texts('.badge.bad'), ['no worker', 'lost']);
        await open('See the ready jobs');
        assert.deepEqual([await texts('.notice.bad .badge'), await column('Job')], [['no worker'], ['x', 'y']]);
        await open('Diagnosis');
        assert.deepEqual(await texts('.notice.bad .badge'), ['no worker']);
        await ui.visit('queues');
        await queen.take(queue, ['x'], { batch: 1 });
        await ui.press('Refresh');
        await ui.page.getByText('no worker').waitFor({ state: 'detached' });
    });

    it('counts, lists, runs and cancels held jobs', async () => {
        const queue = await newQueue(), key = `limit ${HOSTILE}`;
        await add(queue, ['first', 'forced', 'unwanted', 'last'], { key, concurrency: 1 });
        await becomes(queue, 'first', 'ready');
        await measure();
        await ui.visit('jobs');
        await open('3');
        assert.deepEqual([await texts('.job-states [aria-current]'), await column('Flow'), await texts('.job-selection button')], [['Held 3'], [key, key, key], ['Cancel all']]);
        await ui.sees('waits for a place');
        await ui.press('Run now', ui.row('forced'));
        await ui.confirm("above its key's limit", 'Run 1 job', 'Released 1 job');
        await becomes(queue, 'forced', 'ready');
        await open('unwanted');
        await ui.press('Cancel');
        await ui.confirm('counts as failed', 'Cancel 1 job', 'Cancelled 1 job');
        await ui.visit('job', { queue, transactionId: 'last' });
        await open(key);
        await ui.sees('Failed 1');
        assert.deepEqual([await texts('h1'), await texts('.job-states a'), await texts('.notice.bad')], [[key], ['All 4', 'Held 1', 'Open 2', 'Failed 1'], []]);
        await open('Open 2');
        assert.deepEqual(await column('Job'), ['first', 'forced']);
        await ui.visit('queue', { queue, state: 'held' });
        await ui.press('Cancel all');
        await ui.confirm('Cancel all held jobs?', 'Cancel 1 job', 'Cancelled 1 job');
        await ui.sees('No job is held');
        await add(queue, ['later'], { key, concurrency: 1 });
        await queen.post(`/api/v1/jobs/${queue}/later/move`, { delaySeconds: 3600 });
        await ui.visit('flow', { key });
        await open('Scheduled 1');
        assert.deepEqual(await column('Job'), ['later']);
    });

    it('names a key that a failure blocks, and leads to the replay that frees it', async () => {
        const [photos, albums] = [await newQueue(), await newQueue()], key = HOSTILE;
        await add(photos, ['photo'], { key });
        await add(albums, ['album'], { key, after: 'completed' });
        await ui.visit('queue', { queue: albums });
        await ui.sees('waits for other jobs');
        await becomes(photos, 'photo', 'ready');
        await (await queen.take(photos, ['photo'])).ack([['photo', 'dlq', 'too dark']]);
        await until(async () => (await queen.get('/api/v1/resources/attention')).json.findings.some(({ flowKey }) => flowKey), 'the key is blocked');
        for (const [page, named] of [['queue', JSON.stringify(key)], ['overview', key]]) {
            await ui.visit(page, { queue: albums });
            await ui.sees(named, ui.page.locator('p:has(.badge.bad)'));
            await open('Open the flow');
            await ui.sees('blocked by a failed job', ui.row('album'));
        }
        await open('Failed 1');
        await ui.sees('A failure blocks this flow');
        assert.deepEqual([await column('Queue'), await column('Last error')], [[photos], ['too dark']]);
        await ui.press('Replay');
        await ui.confirm('all its retries', 'Replay 1 job', 'Replayed 1 job');
        await (await queen.take(photos, ['photo'])).complete();
        await becomes(albums, 'album', 'ready');
    });

    it('leads from held jobs to the paused queue that takes their places', async () => {
        const [paused, queue] = [await newQueue(), await newQueue()], flow = { key: paused, concurrency: 1 };
        await queen.configure(paused, { paused: true });
        await add(paused, ['first'], flow);
        await becomes(paused, 'first', 'ready');
        await add(queue, ['second'], flow);
        await ui.visit('queue', { queue });
        await ui.sees('which is paused');
        await open('Open that queue');
        assert.ok((await texts('h1'))[0].includes(paused));
    });
});
