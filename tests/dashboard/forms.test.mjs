// Forms that change options, schedules and entries: units, deletions, and changes by others.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { unique, useQueen } from '../lib/queen.mjs';
import { NEVER, put, schedulePath, show } from '../lib/schedules.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe("the dashboard's forms", () => {
    const c = useQueen();
    const shown = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).json;
    let browser, ui;

    async function open(button, page, query) {
        await ui.visit(page, query);
        await ui.press(button);
        await ui.dialog.waitFor();
    }

    async function isRefused(text) {
        await ui.press('Save', ui.dialog);
        await ui.sees(text, ui.dialog.getByRole('alert'));
    }

    before(async () => {
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    afterEach(() => ui.assertClean());
    after(() => browser?.close());

    it('understand units, and refuse other text', async () => {
        const queue = unique();
        await c.queen.push(queue, ['a']);
        await open('Edit options', 'queue', { queue, tab: 'options' });
        await ui.page.getByLabel('retentionEnabled').check();
        await ui.page.getByLabel('retentionBytes').pressSequentially('5GB');
        await ui.type('retentionSeconds', '7 dogs');
        await isRefused(/retentionSeconds must be.*"7 dogs"/);
        await ui.type('retentionSeconds', '7d');
        await ui.confirm('Options of', 'Save', 'Saved');
        const { retentionBytes, retentionSeconds } = (await shown(queue)).options;
        assert.deepEqual([retentionBytes, retentionSeconds], [5e9, 604800]);
    });

    it('count the messages that a change deletes, and ask', async () => {
        const queue = unique(), question = ui.page.getByRole('dialog', { name: 'Delete messages?' });
        await c.queen.push(queue, ['a', 'b']);
        await open('Edit options', 'queue', { queue, tab: 'options' });
        await ui.type('maxWaitTimeSeconds', '50');
        await ui.press('Save');
        await ui.sees(`2 messages from ${queue}, including 2 unread`, question);
        await ui.press('Cancel', question);
        await ui.sees('Nothing was saved', ui.dialog);
        assert.equal((await shown(queue)).options.maxWaitTimeSeconds, 0);
        await ui.press('Save');
        await ui.press('Delete and save', question);
        await ui.isTold('Saved');
        assert.equal((await shown(queue)).options.maxWaitTimeSeconds, 50);
    });

    it("keep someone else's change of an option, a group's option or the sources", async () => {
        const queue = unique(), source = unique(), other = unique();
        for (const name of [source, other]) await c.queen.configure(name);
        await c.queen.configure(queue, { from: source, namespace: 'old' });
        await c.queen.nothing(queue, { consumerGroup: 'g' });

        await open('Edit options', 'queue', { queue, tab: 'options' });
        await ui.type('leaseTime', '9');
        await ui.type('namespace', 'new');
        await c.queen.configure(queue, { leaseTime: 20 });
        await isRefused('leaseTime has changed meanwhile, and is now 20');
        await ui.type('leaseTime', '300');
        await ui.confirm('Options of', 'Save', 'Saved');

        await open('Edit options', 'group', { queue, consumerGroup: 'g' });
        await ui.type('retryLimit', '9');
        await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/configure`, { options: { retryLimit: 1 } });
        await isRefused('retryLimit has changed meanwhile');

        await open('Edit sources', 'queue', { queue });
        await ui.type('Source condition', 'data.a = 1');
        await c.queen.configure(queue, { from: [source, other] });
        await isRefused('from has changed meanwhile');

        const { options, groupOptions } = await shown(queue);
        assert.deepEqual([options.leaseTime, options.from, groupOptions], [20, [source, other], { g: { retryLimit: 1 } }]);
    });

    it('keep a schedule that someone has changed or deleted', async () => {
        const queue = unique();
        await put(c.queen, queue, 'k');
        await open('Edit', 'schedules', { queue });
        await put(c.queen, queue, 'k', { everySeconds: NEVER, payload: 'theirs' });
        await isRefused('changed or deleted');
        assert.equal((await show(c.queen, queue, 'k')).payload, 'theirs');
        await c.queen.request('DELETE', schedulePath(queue, 'k'));
        await ui.page.getByRole('alert').evaluate((alert) => alert.remove());
        await isRefused('changed or deleted');
        assert.equal((await c.queen.get(schedulePath(queue, 'k'))).status, 404);
    });

    it("warn of a schedule's new queue, and take its interval with a unit", async () => {
        const queue = unique();
        await open('Create a schedule', 'schedules', { queue });
        await ui.type('Key', 'k');
        await ui.page.getByLabel('Repeat').selectOption('interval');
        await ui.page.getByLabel('Seconds').pressSequentially('7d');
        await ui.press('Create', ui.dialog);
        await ui.sees('did not exist', ui.dialog);
        await ui.press('Close');
        assert.match(ui.faults.pop(), /did not exist/);
        assert.equal((await show(c.queen, queue, 'k')).everySeconds, 604800);
    });

    it('edit an entry, which keeps its digits and its expiry, unless it has changed', async () => {
        const namespace = unique(), route = `/api/v1/kv/${namespace}/k`;
        const store = (body) => c.queen.request('PUT', route, { body });
        await store('{"value":{"id":9007199254740993,"n":1},"ttlSeconds":3600}');
        const earlier = (await c.queen.get(route)).json;
        await open('Edit', 'namespace', { namespace });
        await ui.type('Value', (await ui.dialog.locator('textarea').inputValue()).replace('"n": 1', '"n": 2'));
        await ui.confirm('Entry k', 'Save', 'Saved the entry');
        const { text, json } = await c.queen.get(route);
        assert.deepEqual([text.includes('9007199254740993'), json.value.n], [true, 2]);
        assert.ok(Math.abs(Date.parse(json.expiresAt) - Date.parse(earlier.expiresAt)) < 600_000, json.expiresAt);

        await open('Edit', 'namespace', { namespace });
        await ui.type('Value', '{');
        await isRefused('not valid JSON');
        await ui.type('Value', '3');
        await store('{"value":"theirs","forever":true}');
        await isRefused('changed or deleted');
        assert.equal((await c.queen.get(route)).json.value, 'theirs');

        await open('Edit', 'namespace', { namespace });
        await ui.type('Value', 'null');
        await ui.confirm('Entry k', 'Save', 'Saved the entry');
        const last = (await c.queen.get(route)).json;
        assert.deepEqual([last.value, last.expiresAt], [null, null]);
    });
});
