// The diagnosis and what needs attention show each cause once, so that a flood of one hides no other.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { ageSegments } from '../lib/internals/segments.mjs';
import { useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const STOPPED = { consumerGroup: '<b>reports</b>', subscriptionMode: 'all' };
const BILLING = { consumerGroup: 'billing', subscriptionMode: 'all', batch: 1, leaseSeconds: 900 };
const FLOOD = Array.from({ length: 12 }, (_, i) => `customer-${10 + i}`);

describe('dashboard with a flood of one cause', () => {
    const c = useQueen({ workers: 1 });
    let browser, ui;
    const texts = (selector) => ui.page.locator(selector).allTextContents();
    const follow = async (name, expected) => {
        await ui.follow(name);
        await ui.sees(expected);
        await ui.loaded();
    };

    before(async () => {
        await c.queen.configure('orders');
        await c.queen.nothing('orders', STOPPED);
        for (const name of FLOOD) {
            await c.queen.push('orders', [name], name);
            await (await c.queen.take('orders', [name], BILLING)).complete();
            await c.queen.configure(name, { paused: true });
            await c.queen.push(name, ['a']);
        }
        await c.queen.push('orders', ['bad', 'held'], 'last');
        await (await c.queen.take('orders', ['bad'], BILLING)).ack([['bad', 'dlq']]);
        await c.queen.take('orders', ['held'], BILLING);
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    afterEach(async () => {
        assert.equal(await ui.page.locator('b').count(), 0, 'text was taken for markup');
        ui.assertClean();
    });
    after(() => browser?.close());

    it('has one card for each cause of a queue', async () => {
        await ui.visit('queue', { queue: 'orders' });
        await ui.sees('Start or add consumers.');
        assert.deepEqual(await texts('.cause h2'), ['waiting14 messages pending for <b>reports</b>', 'leased1 message pending for billing']);
        assert.equal(await ui.page.getByText('Start or add consumers.').count(), 1);
        assert.equal(await ui.page.locator('.cursor').count(), 4);
        assert.equal(await ui.page.getByRole('button', { name: 'End lease' }).count(), 1);
    });

    it('pages through the partitions of one cause, which keep their actions', async () => {
        await ui.visit('queue', { queue: 'orders' });
        await follow('Show all 13 with this cause', '1–10 of 13');
        await ui.press('Next');
        await ui.sees('11–13 of 13');
        await ui.press('Move to dead letters', ui.page.locator('.cursor', { hasText: 'customer-21' }));
        await ui.confirm('customer-21', 'Move', 'Moved 1 message');
        await ui.sees('11–12 of 12');
        await follow('Show all causes', 'Show all 12 with this cause');
    });

    it('lists the first queues of each cause as needing attention, and pages through the others', async () => {
        await ui.visit('overview');
        assert.deepEqual(await texts('.finding .badge'), ['paused', 'paused', 'paused', 'dead letters']);
        await follow('Show all 12 with this cause', '1–10 of 12');
        await ui.press('Next');
        await ui.sees('11–12 of 12');
        assert.deepEqual(await texts('.finding strong'), [' customer-20:', ' customer-21:']);
    });

    it('gets every cause from the broker, however short the page is', async () => {
        const states = async (query) => (await c.queen.get(`/api/v1/resources/attention?limit=3${query}`)).json.findings.map(({ state }) => state);
        assert.deepEqual(await states(''), ['paused', 'paused', 'paused']);
        assert.deepEqual(await states('&byCause=true'), ['paused', 'dead_letters', 'paused']);
    });

    it('says that a hot partition keeps one consumer busy', async () => {
        await c.queen.push('ledger', FLOOD, '<b>hot</b>');
        await ageSegments(c.instance, 'ledger', '1 minute');
        await c.queen.take('ledger', FLOOD.slice(0, 1), BILLING);
        await ui.visit('queue', { queue: 'ledger' });
        await ui.sees('The backlog of the group billing is in 1 partition ("<b>hot</b>"), which keeps 1 consumer busy.');
        assert.deepEqual(await texts('.badge.warn'), ['hot partition']);
    });
});
