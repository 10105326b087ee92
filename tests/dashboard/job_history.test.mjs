// What the dashboard tells about a job, which jobs it offers to cancel, and its job list with partitions and on a phone.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { runTime } from '../../nginx/dashboard/core/format.js';
import { startInstance } from '../lib/instance.mjs';
import { ageMessages } from '../lib/internals/segments.mjs';
import { ackOf, hastenJobs, HOUR, jobIds, jobQueue, jobRoutes } from '../lib/jobs.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const MARKUP = '<img src=x><b>bold</b>';

describe('dashboard on what jobs have done', () => {
    let instance, browser, queen, ui;
    const take = async (queue, id = 'x', more = {}) => (await queen.take(queue, [id], more)).messages[0];
    const finish = async (queue, status, rest, id = 'x') => queen.ack(ackOf(await take(queue, id), status, rest));
    const report = ({ queue, transactionId, leaseId }, progress) => queen.post(`/api/v1/jobs/${queue}/${transactionId}/progress`, { leaseId, progress });
    const pushTo = (queue, partition, ids, more) => queen.pushItems(ids.map((transactionId) => ({ queue, partition, transactionId, payload: 1, ...more })));
    const stored = async (queue, id = 'x') => (await jobRoutes(queen, queue).get(id)).json;
    const open = (queue, transactionId = 'x') => ui.visit('job', { queue, transactionId });
    const texts = (selector) => ui.page.locator(selector).allInnerTexts();
    const column = (title) => texts(`td[data-title="${title}"]`);
    const card = async (title) => (await texts(`section[aria-label="${title}"] > :not(h2)`)).join();

    async function list(queue, query) {
        await ui.visit('queue', { queue, ...query });
        await ui.page.locator('.job-states').waitFor();
    }

    before(async () => {
        instance = await startInstance({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32), RETENTION_INTERVAL: '1000' } });
        queen = new Queen(instance);
        browser = await launch();
        ui = await Dashboard.open(browser, instance.url);
    });
    afterEach(() => ui.assertClean());
    after(async () => {
        await browser?.close();
        queen?.close();
        await instance?.stop();
    });

    it('shows each attempt with its error and duration, and the result', async () => {
        const queue = await jobQueue(queen, ['x']);
        await finish(queue, 'failed', { error: MARKUP });
        await finish(queue, 'failed', { error: 'Traceback:\n  File "job.py"\nKeyError: to' });
        await finish(queue, 'retry');
        await take(queue);
        await hastenJobs(queen, queue, 'running');
        const ack = JSON.stringify(ackOf(await take(queue), 'completed', { result: [MARKUP, 'N'] }));
        await queen.post('/api/v1/ack', ack.replace('"N"', '12345678901234567891'));
        const { history } = await stored(queue);
        await open(queue);
        assert.deepEqual(await texts('.timeline .badge'), ['failed', 'failed', 'postponed', 'expired', 'completed']);
        assert.deepEqual(await texts('.timeline code'), [MARKUP, 'KeyError: to']);
        assert.deepEqual(await texts('.timeline header .muted'), history.map((a) => `ran for ${runTime(Date.parse(a.endedAt) - Date.parse(a.startedAt))}`));
        assert.equal(await card('Result'), `[\n  "${MARKUP}",\n  12345678901234567891\n]`);
        await ui.press('Show the whole error');
        await ui.sees('job.py', ui.dialog);
    });

    it('lists when a job ended and how long it ran', async () => {
        const queue = await jobQueue(queen, ['x', 'waits']);
        await finish(queue, 'completed');
        const { endedAt, durationMs } = await stored(queue);
        await list(queue);
        assert.deepEqual(await texts('td time + *'), [`ran for ${runTime(durationMs)}`]);
        assert.equal(await ui.page.locator('time', { hasText: 'ended' }).getAttribute('datetime'), endedAt);
        assert.deepEqual([0, 999, 1250, 119_900, 3_660_000].map(runTime), ['0 ms', '999 ms', '1.3 s', '1 min 59 s', '1 h 1 min']);
    });

    it('shows the history and the result of each group', async () => {
        const queue = await jobQueue(queen, ['x']);
        for (const [consumerGroup, status, rest] of [['audit', 'dlq'], ['mail', 'completed', { result: false }]]) {
            await queen.ack(ackOf(await take(queue, 'x', { consumerGroup, subscriptionMode: 'all' }), status, { consumerGroup, ...rest }));
        }
        await open(queue);
        assert.deepEqual([await texts('.tabs [aria-current]'), await texts('.timeline .badge'), await card('Result')], [['In audit'], ['failed'], '']);
        await ui.follow('In mail');
        await ui.sees('Result');
        assert.deepEqual([await texts('.timeline .badge'), await card('Result')], [['completed'], 'false']);
    });

    it('has a result card for a null result, but none before the job is completed', async () => {
        const queue = await jobQueue(queen, ['x', 'waits']);
        await finish(queue, 'completed', { result: null });
        await open(queue);
        assert.match(await card('Result'), /null/);
        await open(queue, 'waits');
        assert.equal(await card('Result'), '');
    });

    it('shows postponeByPush as on until it is turned off', async () => {
        const queue = await jobQueue(queen, []);
        for (const on of [false, true]) {
            await ui.visit('queue', { queue, tab: 'options' });
            await ui.press('Edit options');
            assert.equal(await ui.dialog.getByLabel('postponeByPush').isChecked(), !on);
            await ui.dialog.getByLabel('postponeByPush').setChecked(on);
            await ui.confirm('postponeByPush', 'Save', 'Saved the options');
            assert.equal((await queen.get(`/api/v1/resources/queues/${queue}`)).json.options.postponeByPush ?? true, on);
        }
    });

    it("creates a queue from a form that shows its profile's defaults", async () => {
        const input = (name) => ui.dialog.locator(`[aria-label="${name}"]`);
        await ui.visit('queues');
        await ui.press('Create a queue');
        await ui.type('Name', 'made');
        await input('retryDelay').fill('5');
        for (const [profile, on, deliveries] of [['jobs', true, '3'], ['', false, '0'], ['jobs', true, '3']]) {
            await input('profile').selectOption(profile);
            assert.deepEqual([await input('jobHistory').isChecked(), await input('retentionEnabled').isChecked()], [on, on]);
            assert.equal(await input('maxDeliveries').getAttribute('placeholder'), deliveries);
        }
        await input('jobHistory').uncheck();
        await ui.confirm('Create a queue', 'Create', 'Created made');
        const { profile, jobHistory, retryDelay } = (await queen.get('/api/v1/resources/queues/made')).json.options;
        assert.deepEqual([profile, jobHistory, retryDelay], ['jobs', false, 5]);
    });

    it('says why a history or a result is missing', async () => {
        const queue = await jobQueue(queen, ['x'], { jobHistory: false });
        await finish(queue, 'completed', { result: 'r'.repeat(70_000) });
        await open(queue);
        assert.match(await card('History'), /History is off/);
        assert.match(await card('Result'), /larger than 64 KiB/);
        await ui.follow('options');
        await ui.press('Edit options');
        await ui.dialog.getByLabel('jobHistory').check();
        await ui.confirm('jobHistory', 'Save', 'Saved the options');
        await queen.push(queue, ['new']);
        await open(queue, 'new');
        assert.equal(await card('History'), 'This job has not run.');
        await pushTo(queue, 'acme', ['ordered']);
        await open(queue, 'ordered');
        assert.match(await card('History'), /Only jobs without a partition/);
        await ui.visit('queue', { queue, tab: 'options' });
        await ui.press('Edit options');
        await ui.dialog.getByLabel('jobHistory').uncheck();
        await ui.confirm('jobHistory', 'Save', 'Saved the options');
        await open(queue, 'new');
        assert.match(await card('History'), /History is off/);
    });

    it('draws progress from 0 to 100 as a bar, and shows any other as text', async () => {
        const queue = await jobQueue(queen, ['x']), message = await take(queue);
        for (const [progress, text, bars] of [[0, '0%', [0]], [40, '40%', [0.4]], [100, '100%', [1]], [101, '101', []], [-1, '-1', []], [MARKUP, `"${MARKUP}"`, []]]) {
            await report(message, progress);
            await open(queue);
            assert.deepEqual([await card('Progress'), await ui.page.locator('progress').evaluateAll((all) => all.map((bar) => bar.position))], [text, bars]);
        }
    });

    it('explains the reason of a job that nobody cancelled', async () => {
        const queue = await jobQueue(queen, ['x'], { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false });
        await finish(queue, 'failed');
        await open(queue);
        assert.match(await card('State'), /dropped because dead letters were off/);
    });

    it('cancels a running job after a confirmation, also in a selection', async () => {
        const queue = await jobQueue(queen, ['x', 'y', 'z']);
        for (const id of ['x', 'y']) await take(queue, id);
        await list(queue, { state: 'running' });
        assert.deepEqual(await texts('.jobs .buttons button'), ['Cancel', 'Cancel']);
        await open(queue);
        await ui.press('Cancel');
        await ui.press('Back');
        assert.equal((await stored(queue)).state, 'running');
        await ui.press('Cancel');
        await ui.confirm('its ack is refused', 'Cancel 1 job', 'Cancelled 1 job');
        assert.deepEqual(await texts('.timeline .badge'), ['cancelled']);
        await list(queue);
        await ui.page.getByLabel('Select page').check();
        await ui.press('Cancel 2 selected');
        await ui.confirm('y (running)', 'Cancel 2 jobs', 'Cancelled 2 jobs');
        assert.deepEqual(await column('State'), ['cancelled', 'cancelled', 'cancelled']);
    });

    it('offers no cancel for a message that waits or runs in a partition', async () => {
        const queue = await jobQueue(queen, []);
        await pushTo(queue, 'acme', ['runs', 'waits']);
        await take(queue, 'runs', { batch: 1 });
        for (const id of ['runs', 'waits']) {
            await open(queue, id);
            assert.deepEqual(await texts('td.actions'), ['']);
        }
        await queen.push(queue, ['x']);
        await list(queue, { state: 'ready' });
        await ui.press('Cancel all');
        await ui.confirm('leaves out 1 job', 'Cancel 1 job', 'Cancelled 1 job');
        assert.deepEqual([await column('Job'), await texts('.jobs .buttons button')], [['waits'], []]);
    });

    it("filters by partition, without the whole queue's counts and actions", async () => {
        const queue = await jobQueue(queen, ['x']), later = { delaySeconds: HOUR };
        await pushTo(queue, 'acme', ['a'], later);
        await pushTo(queue, MARKUP, jobIds(26), later);
        await list(queue);
        assert.deepEqual((await column('Partition')).slice(0, 3), ['Default', 'acme', MARKUP]);
        await ui.page.getByLabel('Select x', { exact: true }).check();
        await ui.type('Partition', MARKUP);
        await ui.row('acme').waitFor({ state: 'detached' });
        assert.deepEqual(await texts('.job-selection button'), []);
        await ui.page.reload();
        await ui.follow('Scheduled');
        await ui.sees('Scheduled', ui.page.locator('[aria-current]'));
        assert.deepEqual(await column('Partition'), Array(25).fill(MARKUP));
        assert.deepEqual([await texts('.job-states strong, .job-selection button'), await texts('.pager span')], [[], ['1–25']]);
        await ui.type('Partition', 'nobody');
        await ui.sees('The partition nobody has no scheduled jobs.');
        await ui.type('Partition', '');
        await ui.sees('Cancel all');
        await ui.follow('acme');
        await ui.row(MARKUP).first().waitFor({ state: 'detached' });
        await ui.press('Cancel');
        await ui.confirm('for all groups', 'Cancel 1 job', 'Cancelled 1 job');
    });

    it("has the first job on a phone's first screen", async () => {
        const unread = await jobQueue(queen, jobIds(30)), busy = await jobQueue(queen, jobIds(30)), screen = { width: 375, height: 620 };
        for (const consumerGroup of ['audit', 'mail']) await take(busy, jobIds(1)[0], { consumerGroup, subscriptionMode: 'all' });
        await pushTo(busy, 'acme', ['a']);
        await ui.page.setViewportSize(screen);
        for (const queue of [unread, busy]) {
            await list(queue);
            const { y, height } = await ui.page.locator('tbody .badge').first().boundingBox();
            assert.ok(y + height <= screen.height, `the first job's state ends at ${y + height}`);
            assert.equal(await ui.page.evaluate(() => document.documentElement.scrollWidth), screen.width);
        }
    });

    it('shows the outcome of a job whose message is deleted', async () => {
        const queue = await jobQueue(queen, ['x'], { completedRetentionSeconds: HOUR, leaseTime: HOUR }), message = await take(queue);
        await ageMessages(instance, queue, '2 hours');
        await queen.ack(ackOf(message, 'completed', { result: 7 }));
        await until(async () => (await stored(queue)).data === null, 'the message is deleted');
        await open(queue);
        assert.deepEqual([await texts('.timeline .badge'), await card('Result'), await card('Payload')], [['completed'], '7', 'Retention has deleted the payload.']);
    });

    it('says that a host without the key cannot decrypt a result or progress', async () => {
        const queue = await jobQueue(queen, ['x', 'y'], { encryptionEnabled: true, leaseTime: HOUR });
        await finish(queue, 'completed', { result: 1 });
        await report(await take(queue, 'y'), 40);
        await instance.down();
        delete instance.env.QUEEN_ENCRYPTION_KEY;
        await instance.up();
        for (const [id, title] of [['x', 'Result'], ['y', 'Progress']]) {
            await open(queue, id);
            assert.match(await card(title), /^Cannot be decrypted: \w/);
        }
    });
});
