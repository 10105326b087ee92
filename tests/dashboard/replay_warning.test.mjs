// The dialog of a replay warns if the copy could displace a partition's latest state.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('dashboard on a queue with retentionKeepLast', () => {
    const c = useQueen({ workers: 1 });
    let browser, ui;

    before(async () => {
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    after(() => browser?.close());

    it('warns of a replay, unless it goes only to the group that failed', async () => {
        await c.queen.configure('states', { retentionKeepLast: 1 });
        await c.queen.push('states', ['old']);
        await (await c.queen.take('states', ['old'])).ack([['old', 'dlq', 'broke']]);
        await ui.visit('reason', { queue: 'states', reason: 'broke' });
        await ui.press('Replay', ui.page.locator('tr', { has: ui.page.getByRole('link', { name: 'old', exact: true }) }));
        const warning = ui.page.getByText(/retentionKeepLast.*onlyFailedGroup/);
        await warning.waitFor();
        await ui.page.getByLabel('Only to the group that failed').check();
        assert.equal(await warning.isVisible(), false);
        ui.assertClean();
    });
});
