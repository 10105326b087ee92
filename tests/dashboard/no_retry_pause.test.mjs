// Dead letters without a pause between retries: the finding, and the button that adds a pause.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('dashboard after retries without a pause', () => {
    const c = useQueen({ workers: 1 });
    const options = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json.options;
    let browser, ui;

    before(async () => {
        for (const [queue, own] of [['orders', {}], ['mail', { profile: 'jobs', retryDelay: 0 }]]) {
            await c.queen.configure(queue, { retryLimit: 1, ...own });
            await c.queen.push(queue, ['a']);
            for (const attempt of [1, 2]) await (await c.queen.take(queue, ['a'])).ack([['a', 'failed', `attempt ${attempt}`]]);
        }
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    afterEach(() => ui.assertClean());
    after(() => browser?.close());

    it('lists both queues among what needs attention, with the cure', async () => {
        for (const queue of ['orders', 'mail']) await ui.sees(`${queue}: Messages have become dead letters, and the queue does not pause between retries.`);
        await ui.sees('QUEEN_DEFAULT_ENFORCE');
    });

    for (const [queue, remedy, option, value] of [
        ['orders', 'enforce=retryDelay', 'enforce', ['retryDelay']],
        ['mail', 'retryDelay=1000', 'retryDelay', 1000],
    ]) {
        it(`sets ${remedy} from the page of ${queue}`, async () => {
            await ui.visit('queue', { queue });
            await ui.sees(`Set ${remedy} on the queue`);
            await ui.visit('queue', { queue, tab: 'diagnosis' });
            await ui.page.getByRole('button', { name: 'Add a pause' }).click();
            await ui.confirm(remedy, 'Save', 'Saved');
            assert.deepEqual((await options(queue))[option], value);
        });
    }

    it('then lists only their dead letters', async () => {
        await ui.visit('overview');
        await ui.sees('1 dead letter, the newest');
        assert.equal(await ui.page.getByText('does not pause between retries').count(), 0);
    });
});
