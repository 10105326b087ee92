// What tells a failing partition from a waiting one, and the ways from there to its offsets.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { expireLeases } from '../lib/internals/cursors.mjs';
import { jobIds } from '../lib/jobs.mjs';
import { Batch, unique, useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const GROUP = { consumerGroup: 'billing', subscriptionMode: 'all', leaseSeconds: 900 };
const ERROR = '<img src=x onerror=alert(1)> was declined';

describe("the partitions on a group's page", () => {
    const c = useQueen(), queue = unique(), { consumerGroup } = GROUP;
    let browser, ui;
    const cell = (partition, title) => ui.row(partition).locator(`td[data-title=${title}]`);
    const offsets = () => ui.page.locator('td[data-title=Offset]').allInnerTexts();

    before(async () => {
        const lease = async (partition, batch) => new Batch(c.queen, (await c.queen.popPartition(queue, partition, { ...GROUP, batch })).json);
        await c.queen.configure(queue, { retryDelay: 0, maxDeliveries: 1 });
        for (const partition of ['crashes', 'emptied', 'idle']) await c.queen.push(queue, ['a', 'b'], partition);
        await c.queen.push(queue, jobIds(100), 'poisoned');
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear?partition=emptied`);
        await lease('crashes', 2);
        await expireLeases(c.instance, queue);
        await (await lease('poisoned', 40)).complete();
        await (await lease('poisoned', 1)).ack([['j40', 'failed', ERROR]]);
        await lease('poisoned', 1);
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    after(() => browser?.close());
    afterEach(() => ui.assertClean());

    it('show their state, their attempt and the last error, as text', async () => {
        await ui.visit('group', { queue, consumerGroup });
        for (const [partition, states, attempt] of [
            ['poisoned', ['failing', 'leased'], '2'],
            ['crashes', ['failing', 'crash loop', 'delivered singly'], '1'],
            ['idle', ['waiting'], '–'],
            ['emptied', ['caught up'], '–'],
        ]) {
            assert.deepEqual([await cell(partition, 'State').locator('.badge').allInnerTexts(), await cell(partition, 'Attempt').innerText()], [states, attempt]);
        }
        await ui.press(ERROR, ui.row('poisoned'));
        await ui.sees('Last error, of offset 40', ui.dialog);
        assert.deepEqual([await ui.dialog.locator('pre').innerText(), await ui.page.locator('main img, dialog img').count()], [ERROR, 0]);
        await ui.press('Close');
    });

    it('show the cursor and the range of offsets in the seek dialog', async () => {
        await ui.visit('group', { queue, consumerGroup });
        for (const [partition, expected] of [['poisoned', ['40', '0 to 99', '100']], ['emptied', ['2', 'None', '2']]]) {
            await ui.press('Seek', ui.row(partition));
            assert.deepEqual(await Promise.all(['Cursor', 'Stored offsets', 'End'].map((label) => ui.figure(label, ui.dialog).innerText())), expected);
            await ui.press('Cancel');
        }
    });

    it('lead to the message at the cursor, in a list that goes to any offset', async () => {
        await ui.visit('group', { queue, consumerGroup });
        await ui.follow('40');
        await ui.row('j40').waitFor();
        assert.deepEqual((await offsets()).slice(0, 2), ['40', '39']);
        await ui.press('Next');
        await ui.sees('26–41');
        await ui.type('Go to offset', ' 77 ');
        await ui.row('j77').waitFor();
        assert.equal((await offsets())[0], '77');
        await ui.type('Go to offset', 'x');
        await ui.sees('is not a whole number');
        await ui.type('Partition', '');
        await ui.sees('To go to an offset, enter a queue and a partition.');
    });
});
