// The size of queues in the dashboard's list.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { measureQueues } from '../lib/internals/retention_bytes.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { pushEvents } from '../lib/readers.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('dashboard with queues of different sizes', () => {
    const c = useQueen({ workers: 1 });
    let browser, ui;

    before(async () => {
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    after(() => browser?.close());

    it('lists the largest first, with its size', async () => {
        await pushEvents(c.queen, 'a-small', [['a']]);
        await pushEvents(c.queen, 'b-large', [['a', randomBytes(7500).toString('base64')]]);
        await until(() => measureQueues(c.instance), 'the queues are measured');
        await ui.visit('queues', { sort: 'bytes' });
        await ui.page.getByRole('link', { name: 'b-large' }).waitFor();
        const rows = await ui.page.locator('tbody tr').allInnerTexts();
        assert.match(rows[0], /^b-large.*\d KiB$/s);
        assert.match(rows[1], /^a-small.*\d B$/s);
        ui.assertClean();
    });
});
