// The page of one consumer group in one queue.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { addLagHistory } from '../lib/internals/group_history.mjs';
import { jobQueue } from '../lib/jobs.mjs';
import { Batch, unique, useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const GROUP = { consumerGroup: '<b>billing</b>/eu', subscriptionMode: 'all', leaseSeconds: 900 };

describe("a group's page", () => {
    const c = useQueen(), queue = unique(), { consumerGroup } = GROUP;
    let browser, ui, page;
    const cells = async (partition) => (await ui.row(partition).locator('td').allInnerTexts());
    const charted = (title) => page.getByRole('region', { name: title }).locator('canvas')
        .evaluate((canvas) => window.Chart.getChart(canvas).data.datasets[0].data.map(({ y }) => (Number.isNaN(y) ? 'gap' : y)));

    before(async () => {
        const lease = async (partition, batch) => new Batch(c.queen, (await c.queen.popPartition(queue, partition, { ...GROUP, batch })).json);
        await c.queen.pushItems(Array.from({ length: 30 }, (_, i) => ({ queue, partition: `idle-${i + 10}`, payload: i })));
        await c.queen.nothing(queue, { ...GROUP, subscriptionMode: 'new' });
        await c.queen.push(queue, ['a', 'b', 'c', 'd', 'e'], 'slow');
        await c.queen.push(queue, ['a'], 'new');
        await (await lease('slow', 2)).complete();
        await lease('slow', 2);
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
        page = ui.page;
    });
    after(() => browser?.close());
    afterEach(() => ui.assertClean());

    it('opens from the list of groups, with the largest lag first', async () => {
        await ui.visit('groups', { queue });
        await ui.follow(consumerGroup);
        await ui.sees('2 of 32', ui.figure('Partitions behind'));
        await ui.loaded();
        assert.equal(await page.locator('h1').innerText(), consumerGroup);
        assert.deepEqual([await ui.figure('Lag').innerText(), await ui.figure('Waiting polls').innerText()], ['4', '0']);
        for (const label of ['Last pop', 'Last ack']) assert.match(await ui.figure(label).innerText(), / ago$/);
        assert.deepEqual((await page.locator('td:first-child').allInnerTexts()).slice(0, 3), ['slow', 'new', 'idle-10']);
        assert.match((await cells('slow')).join('|'), /^slow\|2\|5\|3\|\d+ \w+\|leased\|1\|2 messages, held \d+ \w+\|127\.0\.0\.1\|\d{4}-.*\|Seek$/);
        assert.equal((await cells('idle-10')).join('|'), 'idle-10|1|1|0|–|caught up|–|–|–|–|Seek');
    });

    it('pages and searches the partitions without lag', async () => {
        await ui.visit('group', { queue, consumerGroup });
        await ui.press('Next');
        await ui.sees('26–32 of 32');
        await ui.type('Search', 'IDLE-15');
        await ui.row('idle-15').waitFor();
        assert.deepEqual([await page.locator('tbody tr').count(), await page.locator('.pager').count()], [1, 0]);
    });

    it('opens on one partition from a lease, and leads back to all', async () => {
        await ui.visit('queue', { queue, tab: 'leases' });
        await ui.sees('127.0.0.1', ui.row('slow'));
        await ui.follow(consumerGroup);
        await ui.sees('Only the partition slow');
        await ui.loaded();
        assert.deepEqual(await page.locator('td:first-child').allInnerTexts(), ['slow']);
        await ui.follow('Show all partitions');
        await ui.sees('1–25 of 32');
    });

    it('charts the lag of an hour or a day, with a gap where nothing was measured', async () => {
        await addLagHistory(c.instance, queue, consumerGroup, [[1200, 900, 600], [31, 70, 60], [30, 80, 120]]);
        await ui.visit('group', { queue, consumerGroup });
        const hour = await charted('Lag in messages');
        assert.deepEqual([...hour.slice(0, 3), hour.at(-1)], [70, 80, 'gap', 4]);
        await page.getByLabel('History').selectOption('Last day');
        await ui.loaded();
        assert.deepEqual((await charted('Lag in time')).slice(0, 4), [10, 'gap', 1, 2]);
        assert.match(page.url(), /minutes=1440/);
    });

    it('seeks one partition or all, and first counts the messages', async () => {
        async function seek(position, label, messages) {
            await ui.dialog.getByLabel('Move to').selectOption(position);
            await ui.press('Preview', ui.dialog);
            assert.equal(await ui.figure(label, ui.dialog).innerText(), messages);
            await ui.confirm(label, 'Seek', 'Moved the group.');
        }

        await ui.visit('group', { queue, consumerGroup });
        await ui.press('Seek', ui.row('idle-10'));
        await seek('start', 'Messages delivered again', '1');
        assert.deepEqual((await cells('idle-10')).slice(1, 4), ['0', '1', '1']);
        await ui.press('Seek all');
        await seek('end', 'Messages skipped', '5');
        assert.equal(await ui.figure('Lag').innerText(), '0');
    });

    it("shows the default group's jobs, and its pause", async () => {
        const jobs = await jobQueue(c.queen, ['a', 'b']);
        await c.queen.take(jobs, ['a'], { batch: 1, leaseSeconds: 900 });
        await ui.visit('queue', { queue: jobs, tab: 'groups' });
        await ui.row('default group').waitFor();
        await ui.follow('default group');
        await ui.sees('1 job, held up to');
        assert.deepEqual((await cells('Default')).slice(0, 4), ['Default jobs', '1', '2', '2']);
        await ui.press('Pause');
        await ui.confirm('Pause the default group', 'Pause', 'Paused the group.');
        await ui.sees('This group is paused.');
        assert.equal(await page.getByRole('button', { name: 'Pause' }).count(), 0);
    });

    it("marks, edits and removes a group's own options", async () => {
        const other = unique();
        await c.queen.configure(other, { retryLimit: 5, rateLimit: { messages: 1, perSeconds: 9 } });
        await c.queen.post(`/api/v1/consumer-groups/${encodeURIComponent(consumerGroup)}/queues/${other}/configure`, { options: { leaseTime: 7 } });
        await ui.visit('queue', { queue: other, tab: 'options' });
        await ui.follow(consumerGroup);
        await ui.sees('This group has only options so far.');
        await ui.sees('5 retries · inherited', ui.figure('retryLimit'));
        await ui.press('Edit options');
        await page.getByLabel('leaseTime').fill('');
        await page.getByLabel('retryLimit').fill('9');
        await page.getByLabel('No limit').check();
        await ui.confirm('Options of', 'Save', 'Saved the options.');
        await ui.sees('9 retries own', ui.figure('retryLimit'));
        assert.deepEqual([await ui.figure('leaseTime').innerText(), await ui.figure('rateLimit').innerText()], ['300 seconds (5 min) · inherited', 'false own']);
        await ui.press('Remove');
        await ui.confirm('Its own options are deleted', 'Remove', 'Removed the group.');
        await ui.sees('Consumer group not found in this queue');
        assert.deepEqual(await page.locator('main :is(button, dl, table):visible').allInnerTexts(), ['Try again']);
    });

    it('says so if the queue has no such group', async () => {
        await ui.visit('group', { queue, consumerGroup: 'unknown' });
        await ui.sees('Consumer group not found in this queue');
    });

    it('says that a group has not popped the queue yet', async () => {
        const namespace = unique('n'), later = `${namespace}.later`;
        await c.queen.popDiscover({ namespace, consumerGroup: 'away' });
        await c.queen.push(later, ['a']);
        await ui.visit('groups', { queue: later });
        await ui.sees('no pop yet');
        await ui.follow('away');
        await ui.sees('This group has not popped this queue yet');
    });
});
