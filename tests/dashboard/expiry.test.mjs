// What age limits have deleted: a group's count, its findings, and dead letters without a payload.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { expireAll } from '../lib/expiry.mjs';
import { ackOf, HOUR, jobQueue } from '../lib/jobs.mjs';
import { useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const GROUP = '<b>billing</b>';
const G = { consumerGroup: GROUP, subscriptionMode: 'all', batch: 1 };

describe('dashboard after an age limit', () => {
    const c = useQueen({ workers: 1 });
    let browser, ui, jobs;

    before(async () => {
        await c.queen.configure('orders', { maxWaitTimeSeconds: HOUR, leaseTime: HOUR });
        await c.queen.push('orders', ['a', 'b', 'c', 'd']);
        const [leased] = (await c.queen.take('orders', ['a'], G)).messages;
        await expireAll(c.instance, 'orders');
        await c.queen.ack(ackOf(leased, 'dlq', { error: 'too slow' }));
        jobs = await jobQueue(c.queen, ['x', 'y'], { maxWaitTimeSeconds: HOUR });
        await c.queen.take(jobs, ['x'], { batch: 1 });
        await expireAll(c.instance, jobs);
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    afterEach(async () => {
        assert.equal(await ui.page.locator('b').count(), 0, 'text was taken for markup');
        ui.assertClean();
    });
    after(() => browser?.close());

    it('lists the loss among what needs attention', () => ui.sees('4 messages expired unread'));

    it("shows the count in the group's row", async () => {
        await ui.visit('groups');
        await ui.sees('Expired unread');
        assert.equal(await ui.row(GROUP).locator('.alarming').innerText(), '4');
    });

    it('explains it on the page of an ordered queue and of a job queue', async () => {
        await ui.visit('queue', { queue: 'orders' });
        await ui.sees(`has deleted 4 messages that the group "${GROUP}" had not finished`);
        await ui.visit('queue', { queue: jobs });
        await ui.sees('has deleted 2 messages that the default group had not finished');
    });

    it('marks the dead letter, and offers no replay of it', async () => {
        await ui.visit('reason', { queue: 'orders', reason: 'too slow' });
        await ui.sees('Expired before it became a dead letter');
        assert.equal(await ui.page.getByRole('button', { name: 'Replay', exact: true }).count(), 0);
    });
});
