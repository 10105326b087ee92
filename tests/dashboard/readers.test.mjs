// Reading queues: their sections on a queue's page, their findings, their options and their groups.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { ageMessages, damageSegments } from '../lib/internals/segments.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { caughtUp, placeOf, pushEvents } from '../lib/readers.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const MARKUP = '<img src=x onerror=alert(1)>';
const CONDITION = `data.note != '${MARKUP}'`;
const AGE_COLUMN = 3;

describe('dashboard with reading queues', () => {
    const c = useQueen({ workers: 1 });
    const page = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json;
    const section = (name) => ui.page.getByRole('region', { name, exact: true });
    const cells = (name, queue) => section(name).locator('tbody tr', { hasText: queue }).locator('td').allTextContents();
    const hasButton = async (name, within = ui.page) => await within.getByRole('button', { name, exact: true }).count() > 0;
    let browser, ui;

    async function saveDespite(warning) {
        await ui.press('Save', ui.dialog);
        await ui.sees(warning, ui.dialog);
        await ui.press('Close', ui.dialog);
        assert.ok(ui.faults.pop().includes(warning));
    }

    /* Saves the dialog, and resolves to the options that it sent. */
    async function save(warning) {
        const [request] = await Promise.all([ui.page.waitForRequest('**/configure'), warning ? saveDespite(warning) : ui.confirm('Options of', 'Save', 'Saved')]);
        return request.postDataJSON().options;
    }

    async function editOptions(queue) {
        await ui.visit('queue', { queue, tab: 'options' });
        await ui.press('Edit options');
        await ui.dialog.waitFor();
    }

    before(async () => {
        for (const queue of ['orders', 'refunds', 'plain']) await c.queen.configure(queue);
        await c.queen.configure('big', { from: ['orders', { queue: 'refunds', where: "data.text = 'two\nlines'" }], where: CONDITION, partitionBy: 'data.user', dedupBy: 'transactionId' });
        await c.queen.configure(MARKUP, { from: 'orders' });
        await pushEvents(c.queen, 'orders', [['1', { note: '', user: 'u' }, 'a'], ['1', { note: '', user: 'u' }, 'b'], ['2', { note: '' }, 'a'], ['3', { note: '' }, 'a']]);
        for (const reader of ['big', MARKUP]) await caughtUp(c.queen, 'orders', reader);
        await c.queen.post(`/api/v1/consumer-groups/${placeOf('big')}/queues/orders/pause`, {});
        await pushEvents(c.queen, 'orders', [['4', { note: '', user: 'u' }, 'a']]);
        await c.queen.push('refunds', ['r']);
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    afterEach(() => ui.assertClean());
    after(() => browser?.close());

    it('shows the condition, lag, counts and obstacle on both queues, as text', async () => {
        for (const [queue, name, other] of [['big', 'Sources', 'orders'], ['orders', 'Readers', 'big']]) {
            await ui.visit('queue', { queue });
            await section(name).waitFor();
            assert.deepEqual((await cells(name, other)).filter((_, column) => column !== AGE_COLUMN), [other, CONDITION, '1', '4', '4', '1', 'group paused']);
            assert.equal(await ui.page.locator('main img').count(), 0);
        }
        await ui.sees(MARKUP, section('Readers'));
        assert.equal(await hasButton('Move to dead letters'), false);
        await ui.visit('queue', { queue: 'plain' });
        assert.equal(await section('Sources').or(section('Readers')).count(), 0);
    });

    it('shows a group as its reader, which cannot be removed', async () => {
        await ui.visit('groups');
        await ui.sees(`reader ${MARKUP}`);
        assert.equal(await hasButton('Remove'), false);
        await ui.row('reader big').filter({ hasText: 'orders' }).getByRole('link', { name: 'reader big' }).click();
        await ui.sees('copies the matches into big');
        assert.equal(await hasButton('Remove'), false);
        await ui.follow('Open the reader');
        await section('Sources').waitFor();
    });

    it("resumes the group from the reader's page", async () => {
        await ui.visit('queue', { queue: 'big' });
        await ui.press('Resume group');
        await ui.confirm('Resume the reader big in orders?', 'Resume', 'Resumed');
        await caughtUp(c.queen, 'orders', 'big');
    });

    it('leads from the overview to the seek that frees a reader', async () => {
        await c.queen.push('damaged', ['1', '2']);
        await damageSegments(c.instance, 'damaged');
        await ageMessages(c.instance, 'damaged', '1 hour');
        await c.queen.configure('audit', { from: 'damaged', start: 'all' });
        await until(async () => (await page('audit')).route.from[0].obstacle === 'unreadable', 'the obstacle');
        await ui.visit('overview');
        await ui.sees('damaged, reader audit: A keeper cannot read the source, with 2 messages unread');
        await ui.follow('See the remedy');
        await ui.press('Seek past it');
        await ui.confirm('Seek the reader audit in damaged / Default?', 'Seek', 'Moved');
        await caughtUp(c.queen, 'damaged', 'audit');
    });

    it('sends none of the options of a reader with a change of another', async () => {
        for (const queue of ['big', 'plain']) {
            await editOptions(queue);
            await ui.type('leaseTime', '77');
            assert.deepEqual(await save(), { leaseTime: 77 });
        }
    });

    it('changes and removes where, partitionBy and start', async () => {
        await editOptions('big');
        assert.equal(await ui.dialog.getByLabel('where', { exact: true }).inputValue(), CONDITION);
        await ui.type('where', 'data.total >');
        await ui.press('Save', ui.dialog);
        await ui.sees(/^where: /, ui.dialog);
        await ui.type('where', 'data.total>5');
        await ui.type('partitionBy', '');
        await ui.dialog.getByLabel('start', { exact: true }).selectOption('all');
        assert.deepEqual(await save('start all does not apply to "orders"'), { where: 'data.total>5', partitionBy: null, start: 'all' });
        const { where, partitionBy, start } = (await page('big')).options;
        assert.deepEqual([where, partitionBy, start], ['data.total > 5', undefined, 'all']);
    });

    it('adds and removes sources, and leaves the others as they are', async () => {
        const [, refunds] = (await page('big')).options.from;
        await editOptions('big');
        await ui.dialog.getByRole('button', { name: 'Remove' }).first().click();
        await ui.press('Add a source');
        await ui.dialog.getByLabel('Source queue').last().fill('plain');
        assert.deepEqual(await save(), { from: [refunds, 'plain'] });
        await editOptions('audit');
        await ui.press('Remove', ui.dialog);
        assert.deepEqual(await save(), { from: null });
        assert.equal((await page('audit')).route, undefined);
    });

    it('creates a reader', async () => {
        await ui.visit('queues');
        await ui.page.getByRole('button', { name: /^Create/ }).click();
        await ui.type('Name', 'mail');
        await ui.press('Add a source');
        await ui.type('Source queue', 'orders');
        await ui.type('Source condition', 'data.mail exists');
        await ui.dialog.getByLabel('profile', { exact: true }).selectOption('jobs');
        await ui.dialog.getByLabel('dedupBy', { exact: true }).selectOption('message');
        await ui.press('Create', ui.dialog);
        await ui.sees('data.mail exists', section('Sources'));
        await ui.sees('dedupBy: message', section('Sources'));
    });

    it('shows why a source was not deleted, and deletes it by force', async () => {
        await ui.visit('queue', { queue: 'refunds' });
        await ui.press('Delete');
        await ui.press('Delete', ui.dialog);
        await ui.sees('Nothing was deleted: queue "refunds" is read by "big"', ui.dialog);
        assert.equal((await page('refunds')).name, 'refunds');
        await ui.confirm('Delete the source refunds?', 'Delete anyway', 'Deleted refunds');
        assert.deepEqual((await page('big')).options.from, ['plain']);
    });
});
