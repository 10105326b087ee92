// The dashboard's pages and remedies on a job queue.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { startInstance } from '../lib/instance.mjs';
import { HOUR, jobQueue, spreadAsReleased, wide } from '../lib/jobs.mjs';
import { Queen } from '../lib/queen.mjs';
import { Sqs } from '../lib/sqs.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('dashboard on a job queue', () => {
    let instance, browser, queen, ui;
    const api = async (target) => (await queen.get(`/api/v1/${target}`)).json;
    const report = (text) => ui.page.locator('article.cursor', { has: ui.page.getByRole('link', { name: text, exact: true }) });

    before(async () => {
        instance = await startInstance({ workers: 1, env: { QUEEN_SQS: 'true' } });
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

    it('replays dead letters as the same jobs, unless the user wants every group', async () => {
        const ids = ['one', 'two', 'three', 'four'], queue = await jobQueue(queen, ids);
        await (await queen.take(queue, ids, wide(4))).ack(ids.map((id) => [id, 'dlq', id === 'four' ? 'other' : 'broke']));
        await ui.visit('reason', { queue, reason: 'broke' });
        await ui.press('Replay', ui.page.locator('tr', { has: ui.page.getByRole('link', { name: 'one', exact: true }) }));
        await ui.confirm('under its own id', 'Replay', 'Replayed 1 dead letter');
        await (await queen.take(queue, ['one'], wide(4))).complete();
        assert.equal((await api(`jobs/${queue}/one`)).state, 'completed');
        await ui.press('Replay all');
        await ui.confirm('under its own id', 'Replay', 'Replayed 2 dead letters');
        await queen.take(queue, ['two', 'three'], { ...wide(4), batchRetries: true });

        await ui.visit('reason', { queue, reason: 'other' });
        await ui.press('Replay all');
        await ui.page.getByLabel('To every group, under a new id').check();
        await ui.confirm('Every group of the queue', 'Replay', 'Replayed 1 dead letter');
        assert.equal((await api(`jobs/${queue}/four`)).reason, 'replayed');
    });

    it('shows a count that was cut short with a plus sign', async () => {
        const queue = await jobQueue(queen, ['x']);
        await (await queen.take(queue, ['x'])).ack([['x', 'failed']], { delaySeconds: HOUR });
        await ui.page.route(/countLimit=10000/, (route) => route.continue({ url: route.request().url().replace('countLimit=10000', 'countLimit=1') }));
        await ui.visit('queue', { queue, tab: 'jobs' });
        await ui.sees('Retrying 1+');
        await ui.page.unrouteAll();
    });

    it('shows a job that delayedProcessing holds as scheduled, and cancels it for one group', async () => {
        const queue = await jobQueue(queen, ['held'], { delayedProcessing: HOUR });
        for (const consumerGroup of ['a', 'b']) await queen.nothing(queue, { consumerGroup, subscriptionMode: 'all' });
        await ui.visit('job', { queue, transactionId: 'held', consumerGroup: 'a' });
        await ui.sees('scheduled');
        assert.doesNotMatch(await ui.page.locator('main').innerText(), /Run now/);
        await ui.press('Cancel', ui.page.getByRole('row', { name: /^a scheduled/ }));
        await ui.confirm('the group a', 'Cancel 1 job', 'Cancelled 1 job');
        assert.deepEqual((await api(`jobs/${queue}/held?consumerGroup=a`)).groups.map((group) => group.state), ['cancelled', 'scheduled']);
    });

    it('shows a waiting retry, and its remedies act on one job', async () => {
        const ids = ['first', 'second', 'third', 'fourth'], queue = await jobQueue(queen, ids, { retryDelay: 1000 * HOUR });
        await (await queen.take(queue, ids, wide(4))).ack([['first', 'failed', 'no route'], ['second', 'failed', 'bad address']]);
        await ui.visit('overview');
        await ui.sees('2 messages will be retried');
        await ui.visit('messages', { queue, status: 'retrying' });
        await ui.follow('second');
        await ui.sees('bad address');
        await ui.sees('Run now');
        const { partitionId } = await api(`jobs/${queue}/second`);
        await ui.visit('message', { partitionId, transactionId: 'second' });
        assert.deepEqual([await ui.figure('Status').innerText(), await ui.figure('Attempts').innerText()], ['retrying', '1']);
        assert.equal(await ui.page.locator('tbody .badge').innerText(), 'retrying');

        await ui.visit('queue', { queue, tab: 'diagnosis' });
        assert.doesNotMatch(await ui.page.locator('main').innerText(), /Partition|Default|Seek/);
        await ui.press('Move to dead letters', report('second'));
        await ui.confirm('skips second. You can', 'Move', 'Moved 1 message');
        await ui.press('End lease', report('fourth'));
        await ui.confirm('on this job', 'End lease', '1 message will be delivered again');
        const { messages } = await api(`messages?queue=${queue}`);
        assert.deepEqual(messages.map((m) => m.status), ['pending', 'processing', 'dead_letter', 'retrying']);
    });

    it('recommends spread=null for a job queue of 0.4.0', async () => {
        const queue = await jobQueue(queen, [], { spread: 1024 });
        await spreadAsReleased(instance, queue);
        await queen.push(queue, ['old']);
        await ui.visit('queue', { queue });
        await ui.sees('Jobs are listed here once');
        await ui.sees('1', ui.figure('Pending'));
        await ui.press('Set spread=null');
        await ui.confirm('leased one by one', 'Save', 'Saved the options');
        const { spread, leaseScope } = (await api(`resources/queues/${queue}`)).options;
        assert.deepEqual([spread, leaseScope], [0, 'message']);
        await ui.page.getByText('1,024 partitions').waitFor({ state: 'detached' });
        await ui.figure('Pending').waitFor({ state: 'hidden' });
        await ui.follow('old');
        await ui.sees('No consumer yet');
    });

    it('pages jobs, keeps a selection, and reports the jobs that did not change', async () => {
        const queue = await jobQueue(queen, Array.from({ length: 27 }, (_, i) => `j${i}`));
        const box = (id) => ui.page.getByLabel(`Select ${id}`, { exact: true });
        await ui.visit('queue', { queue });
        await ui.sees('No consumer has read');
        await box('j0').check();
        await ui.press('Next');
        await box('j26').check();
        await queen.take(queue, ['j0']);
        await ui.press('Refresh');
        await ui.sees('Running 1');
        assert.ok(await box('j26').isChecked());
        await ui.press('Cancel 2 selected');
        await ui.press('Cancel 2 jobs');
        await ui.sees('Cancelled 1 of 2 jobs', ui.dialog);
        assert.match(await ui.dialog.innerText(), /j0.*running/s);
        await ui.press('Close');
        await ui.follow('Ready 25');
        await ui.press('Cancel all');
        await ui.confirm('all ready jobs', 'Cancel 25 jobs', 'Cancelled 25 jobs');
        await ui.sees('No job is ready.');
        await ui.follow('Running 1');
        await ui.sees('running for');
        assert.doesNotMatch(await ui.page.locator('main').innerText(), /partition|Default|__/i);
    });

    it('does not cancel a job for one group after promising it for all', async () => {
        const queue = await jobQueue(queen, []);
        for (const consumerGroup of ['audit', 'mail']) await queen.nothing(queue, { consumerGroup });
        await queen.pushItems([{ queue, transactionId: 'soon', payload: 1, delaySeconds: HOUR }]);
        await ui.visit('queue', { queue });
        await ui.press('Cancel', ui.row('soon'));
        await ui.sees('for all groups', ui.dialog);
        await queen.post(`/api/v1/jobs/${queue}/soon/run`, {});
        await ui.press('Cancel 1 job');
        await ui.sees('no longer scheduled', ui.dialog);
        await ui.press('Back');
    });

    it('finds a job with an odd id, and changes it in each group, on a phone', async () => {
        const id = `<img src=x> a/b?c#d%2F+é${'w'.repeat(90)}`, queue = await jobQueue(queen, [], { retryDelay: 1000 * HOUR });
        const trace = `Traceback:\n${'  File "job.py", line 1\n'.repeat(50)}KeyError: <b>to</b>\n`;
        const assertFits = async () => assert.equal(await ui.page.evaluate(() => document.documentElement.scrollWidth), 375);
        await ui.page.setViewportSize({ width: 375, height: 700 });
        await queen.post('/api/v1/push', `{"items":[{"queue":"${queue}","transactionId":"${id}","payload":{"n":12345678901234567891}}]}`);
        for (const [consumerGroup, status] of [['audit', 'failed'], ['mail', 'dlq']]) {
            await (await queen.take(queue, [id], { consumerGroup, subscriptionMode: 'all' })).ack([[id, status, trace]]);
        }
        await ui.visit('queue', { queue });
        await ui.sees('runs in');
        assert.deepEqual(await ui.page.locator('.preview').allInnerTexts(), ['{ "n": 12345678901234567891 }', 'KeyError: <b>to</b>']);
        await assertFits();
        await ui.page.getByLabel('Group', { exact: true }).selectOption('mail');
        await ui.sees('Dead 1');
        await ui.type('Job id', id);
        await ui.press('Find');
        await ui.sees('Last error in mail');
        for (const page of ['search', 'reason']) {
            await ui.visit(page, { queue, transactionId: id });
            await ui.follow(id);
            await ui.sees('Last error in audit');
        }
        await assertFits();
        const states = () => ui.page.locator('tbody .badge').allInnerTexts();
        await ui.press('Replay');
        await ui.confirm('the group mail', 'Replay 1 job', 'Replayed 1 job');
        assert.deepEqual(await states(), ['retrying', 'ready']);
        await ui.press('Run now');
        await ui.confirm('the group audit', 'Run 1 job', 'Released 1 job');
        assert.deepEqual(await states(), ['ready', 'ready']);
    });

    it('shows the messages of an SQS queue as jobs, and runs a delayed one', async () => {
        const sqs = new Sqs(queen), { name, QueueUrl } = await sqs.create({ VisibilityTimeout: String(HOUR) });
        const send = async (MessageBody, DelaySeconds) => (await sqs.ok('SendMessage', { QueueUrl, MessageBody, DelaySeconds })).MessageId;
        const receive = async () => (await sqs.ok('ReceiveMessage', { QueueUrl, WaitTimeSeconds: 20 })).Messages[0];
        await send('done');
        await sqs.ok('DeleteMessage', { QueueUrl, ReceiptHandle: (await receive()).ReceiptHandle });
        const running = await send('<b>text</b>'), delayed = await send('{"n":1}', 900);
        await receive();
        await ui.visit('queue', { queue: name, state: 'running' });
        for (const count of ['Scheduled 1', 'Ready 0', 'Running 1', 'Completed 1']) await ui.sees(count);
        assert.equal(await ui.row(running).locator('.preview').innerText(), '"<b>text</b>"');
        await ui.visit('job', { queue: name, transactionId: delayed });
        await ui.press('Run now');
        await ui.confirm('for all groups', 'Run 1 job', 'Released 1 job');
        assert.equal((await receive()).Body, '{"n":1}');
    });

    it('cancels a scheduled job', async () => {
        const queue = await jobQueue(queen, []);
        await queen.pushItems([{ queue, transactionId: 'later', payload: 1, delaySeconds: HOUR }]);
        await ui.visit('queue', { queue, state: 'scheduled' });
        await ui.follow('later');
        await ui.sees('No consumer yet');
        await ui.press('Cancel');
        await ui.confirm('for all groups', 'Cancel 1 job', 'Cancelled 1 job');
        assert.equal(await ui.page.locator('tbody .badge').innerText(), 'cancelled');
    });
});
