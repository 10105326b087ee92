// Offsets in the dashboard: the pages that show a message, and the seek of a partition.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { jobIds, jobQueue } from '../lib/jobs.mjs';
import { unique, useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const BILLING = { consumerGroup: 'billing', subscriptionMode: 'all' };
const TEN = jobIds(10, 'order-');

describe('offsets in the dashboard', () => {
    const c = useQueen();
    let browser, ui;
    const offsets = () => ui.page.locator('td[data-title=Offset]').allInnerTexts();
    const figures = (...labels) => Promise.all(labels.map((label) => ui.figure(label, ui.dialog).innerText()));

    before(async () => {
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    afterEach(() => ui.assertClean());
    after(() => browser?.close());

    it('are shown for messages, search hits and dead letters, but not for a delayed push', async () => {
        const queue = unique();
        await c.queen.push(queue, TEN.slice(0, 3), 'ada');
        await c.queen.pushItems([{ queue, partition: 'ada', transactionId: 'later', payload: { t: 'order-later' }, delaySeconds: 3600 }]);
        await (await c.queen.take(queue, ['order-0'], { ...BILLING, batch: 1 })).ack([['order-0', 'dlq', 'declined']]);

        await ui.visit('messages', { queue });
        assert.deepEqual(await offsets(), ['2', '1', '0']);
        await ui.follow('order-0');
        assert.equal(await ui.figure('Offset').innerText(), '0');
        await ui.visit('reason', { queue, reason: 'declined' });
        assert.deepEqual(await offsets(), ['0']);
        await ui.visit('search', { queue, text: 'order-' });
        await ui.sees('Finished');
        assert.deepEqual((await offsets()).sort(), ['0', '1', '2', '–']);
    });

    it("are shown on a job's page", async () => {
        const queue = await jobQueue(c.queen, TEN);
        await ui.visit('job', { queue, transactionId: 'order-4' });
        assert.equal(await ui.figure('Offset').innerText(), '4');
    });

    it('are a target of the seek of a partition, whose preview counts exactly', async () => {
        const queue = unique();
        await c.queen.push(queue, TEN, 'ada');
        await (await c.queen.take(queue, TEN.slice(0, 8), { ...BILLING, batch: 8 })).complete();
        async function preview(offset) {
            await ui.page.getByLabel('Move to').selectOption('offset');
            await ui.type('Offset', offset);
            await ui.press('Preview');
        }

        await ui.visit('queue', { queue, partition: 'ada' });
        await ui.press('Seek');
        for (const [offset, error] of [['', 'Enter an offset.'], ['1.5', 'must be a whole number'], ['11', 'must be at most 10']]) {
            await preview(offset);
            await ui.sees(error, ui.dialog);
        }
        assert.equal(await ui.page.getByLabel('Local time').isVisible(), false);
        await preview('0');
        assert.deepEqual(await figures('Messages skipped', 'Messages delivered again', 'Next offset'), ['0', '8', '0']);
        await ui.confirm('Seek billing', 'Seek', 'Moved the group');

        await ui.press('Seek');
        await preview(' 5 ');
        assert.deepEqual(await figures('Messages skipped', 'Messages delivered again', 'Next offset'), ['5', '0', '5']);
        await ui.confirm('Seek billing', 'Seek', 'Moved the group');
        await c.queen.take(queue, TEN.slice(5), { ...BILLING, batch: 10 });

        await ui.visit('groups', { queue });
        await ui.press('Seek');
        assert.deepEqual(await ui.dialog.locator('option').evaluateAll((all) => all.map(({ value }) => value)), ['time', 'start', 'end']);
        await ui.press('Cancel');
    });
});
