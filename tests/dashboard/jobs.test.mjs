// The dashboard's pages and remedies on a job queue.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { startInstance } from '../lib/instance.mjs';
import { HOUR, jobQueue, spreadAsReleased, wide } from '../lib/jobs.mjs';
import { Queen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('dashboard on a job queue', () => {
    let instance, browser, queen, ui;
    const api = async (target) => (await queen.get(`/api/v1/${target}`)).json;
    const report = (text) => ui.page.locator('article.cursor', { has: ui.page.getByRole('link', { name: text, exact: true }) });

    before(async () => {
        instance = await startInstance({ workers: 1 });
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

    it('shows a waiting retry, and its remedies act on one job', async () => {
        const ids = ['first', 'second', 'third', 'fourth'], queue = await jobQueue(queen, ids, { retryDelay: 1000 * HOUR });
        await (await queen.take(queue, ids, wide(4))).ack([['first', 'failed', 'no route'], ['second', 'failed', 'bad address']]);
        await ui.visit('overview');
        await ui.sees('2 messages will be retried');
        await ui.visit('messages', { queue, status: 'retrying' });
        await ui.follow('second');
        await ui.sees('bad address');
        assert.deepEqual([await ui.figure('Status').innerText(), await ui.figure('Attempts').innerText()], ['retrying', '1']);
        assert.equal(await ui.page.locator('tbody .badge').innerText(), 'retrying');

        await ui.visit('queue', { queue });
        await ui.press('Move to dead letters', report('second'));
        await ui.confirm('skips second. You can', 'Move', 'Moved 1 message');
        await ui.press('End lease', report('fourth'));
        await ui.confirm('on this job', 'End lease', '1 message will be delivered again');
        const { messages } = await api(`messages?queue=${queue}`);
        assert.deepEqual(messages.map((m) => m.status), ['pending', 'processing', 'dead_letter', 'retrying']);
    });

    it('recommends spread=null for a job queue of 0.4.0', async () => {
        const queue = await jobQueue(queen, []);
        await spreadAsReleased(instance, queue);
        await ui.visit('queue', { queue });
        await ui.press('Set spread=null');
        await ui.confirm('leased one by one', 'Save', 'Saved the options');
        const { spread, leaseScope } = (await api(`resources/queues/${queue}`)).options;
        assert.deepEqual([spread, leaseScope], [0, 'message']);
        await ui.page.getByText('1,024 partitions').waitFor({ state: 'detached' });
    });
});
