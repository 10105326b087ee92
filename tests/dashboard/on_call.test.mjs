// What an on-call engineer does in the dashboard: remedies, search, options, pauses and schedules.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, afterEach, before, describe, it } from 'node:test';
import { ageGroup } from '../lib/internals/groups.mjs';
import { startInstance } from '../lib/instance.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { makeDue, NEVER, put, untilSchedule } from '../lib/schedules.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const BILLING = { consumerGroup: 'billing', subscriptionMode: 'all', batch: 1, leaseSeconds: 900 };
const AUDIT = { ...BILLING, consumerGroup: 'audit' };
const LARGE = '12345678901234567890123';
const MARKUP = '<b>a/b?c#d&e+%2F é</b>';

describe('dashboard on call', () => {
    let instance, browser, queen, ui, page;
    const api = async (target) => (await queen.get(`/api/v1/${target}`)).json;
    const options = async (queue) => (await api(`resources/queues/${encodeURIComponent(queue)}`)).options;
    const offers = async (name) => await page.getByRole('button', { name, exact: true }).count() > 0;
    const effects = () => Promise.all(['Messages skipped', 'Messages delivered again'].map((label) => ui.figure(label, ui.dialog).innerText()));
    const expire = (batch) => instance.psql(`update queen.log_consumers set lease_expires_at = now() - interval '1 second' where worker_id = '${batch.leaseId}'`);
    const takeSoon = (queue, ids, parameters) => queen.take(queue, ids, parameters, { waitMs: 60000 });

    /* The body of the configure request that `work` causes. */
    async function configureSent(work) {
        const [request] = await Promise.all([page.waitForRequest('**/configure'), work()]);
        return request.postDataJSON();
    }

    async function seesWarning(text) {
        await ui.sees(text, ui.dialog);
        assert.deepEqual(ui.faults.splice(0).map((warning) => warning.includes(text)), [true]);
        await ui.press('Close');
        await ui.loaded();
    }

    before(async () => {
        instance = await startInstance({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
        queen = new Queen(instance);
        browser = await launch();
        ui = await Dashboard.open(browser, instance.url);
        page = ui.page;
    });
    afterEach(async () => {
        assert.equal(await page.locator('b').count(), 0, 'text was taken for markup');
        ui.assertClean();
    });
    after(async () => {
        await browser?.close();
        queen?.close();
        await instance?.stop();
    });

    it('does not offer to remove a group that holds a lease, and warns whoever tries', async () => {
        await queen.push('busy', ['a', 'b', 'c']);
        await (await queen.take('busy', ['a', 'b', 'c'], { ...AUDIT, batch: 3 })).complete();
        await (await queen.take('busy', ['a', 'b'], { ...BILLING, batch: 2 })).complete();
        await queen.take('busy', ['c'], BILLING);
        await ui.visit('queue', { queue: 'busy' });
        await ui.sees('billing holds back 1 message');
        assert.ok(!await offers('Remove group'));
        await ui.visit('groups', { queue: 'busy' });
        await ui.press('Remove', ui.row('billing'));
        await ui.sees('may be in use: it holds 1 lease', ui.dialog);
        assert.deepEqual(await effects(), ['0', '3']);
        await ui.confirm('Remove billing', 'Remove anyway', 'Removed the group');
        await queen.take('busy', ['a', 'b', 'c'], { ...BILLING, batch: 3 });
    });

    it('offers to remove an idle group, and says what its return would skip', async () => {
        await queen.configure('quiet');
        await queen.nothing('quiet', { ...BILLING, subscriptionMode: 'new' });
        await queen.push('quiet', ['a', 'b']);
        await (await queen.take('quiet', ['a', 'b'], { ...AUDIT, batch: 2 })).complete();
        await ageGroup(instance, 'quiet', 'billing');
        await ui.visit('queue', { queue: 'quiet' });
        await ui.press('Remove group');
        assert.deepEqual(await effects(), ['2', '0']);
        assert.equal(await ui.dialog.getByRole('alert').count(), 0);
        await ui.confirm('Remove billing', 'Remove', 'Removed the group');
    });

    it('blames the batch of a crash loop, and maxDeliveries then delivers it singly', async () => {
        const batch = ['innocent', 'poison', 'third'], three = { ...BILLING, batch: 3 };
        await queen.push('loop', [...batch, 'later']);
        for (let crashes = 0; crashes < 2; crashes++) await expire(await takeSoon('loop', batch, three));
        await takeSoon('loop', batch, three);
        await ui.visit('overview');
        assert.match(await page.locator('.finding').first().innerText(), /^crash loop loop, group billing: .* block 4 messages/);
        assert.match(await ui.row('loop').locator('[data-title^=Leases]').innerText(), /^1 \(\d+ (s|min)\)$/);
        await ui.follow('Find the poison message');
        await ui.sees('crash loop', page.locator('.cause'));
        await ui.sees('Suspect batch: 3 messages from innocent');
        assert.ok(!await offers('Move to dead letters'));
        await ui.press('Show the batch');
        await ui.dialog.waitFor();
        assert.deepEqual(await ui.dialog.getByRole('link').allInnerTexts(), batch);
        await ui.press('Close');

        await ui.press('Set maxDeliveries');
        assert.deepEqual((await configureSent(() => ui.confirm('one message at a time', 'Save', 'Saved'))).options, { maxDeliveries: 2 });
        await ui.figure('Leases (oldest)').getByRole('link').click();
        await ui.press('End lease', ui.row('billing'));
        assert.deepEqual(await effects(), ['0', '3']);
        await ui.confirm('processed twice', 'End lease', '3 messages will be delivered again');
        await takeSoon('loop', ['innocent'], three);
    });

    it('sets maxDeliveries on a crashing group that has turned it off', async () => {
        await queen.configure('own-loop', { maxDeliveries: 50 });
        await queen.post('/api/v1/consumer-groups/billing/queues/own-loop/configure', { options: { maxDeliveries: 0 } });
        await queen.push('own-loop', ['poison']);
        for (let crashes = 0; crashes < 4; crashes++) await expire(await takeSoon('own-loop', ['poison'], BILLING));
        await ui.visit('queue', { queue: 'own-loop' });
        await ui.press('Set maxDeliveries');
        await ui.confirm('only to this group', 'Save', 'Saved');
        const stored = await api('resources/queues/own-loop');
        assert.deepEqual([stored.options.maxDeliveries, stored.groupOptions], [50, { billing: { maxDeliveries: 2 } }]);
        await queen.request('DELETE', '/api/v1/resources/queues/own-loop');
    });

    it('says that ending the last delivery makes a dead letter', async () => {
        await queen.configure('last', { maxDeliveries: 1 });
        await queen.push('last', ['a']);
        await queen.take('last', ['a'], BILLING);
        await ui.visit('queue', { queue: 'last' });
        await ui.press('End lease');
        assert.deepEqual(await effects(), ['0', '0']);
        await ui.confirm('becomes a dead letter', 'End lease', 'Ended the lease. 1 message has used up maxDeliveries and becomes a dead letter.');
        assert.deepEqual(ui.faults.splice(0).map((warning) => warning.includes('last delivery')), [true, true]);
    });

    it('dead-letters a leased head, with the count of the batch that is leased by then', async () => {
        await queen.push('stuck', ['a', 'b', 'c']);
        const first = await queen.take('stuck', ['a'], BILLING);
        await ui.visit('queue', { queue: 'stuck' });
        await expire(first);
        await takeSoon('stuck', ['a', 'b', 'c'], { ...BILLING, batch: 3 });
        await ui.press('Move to dead letters');
        assert.deepEqual(await effects(), ['1', '2']);
        assert.equal((await api('resources/queues/stuck')).totals.deadLetter, 0);
        await ui.confirm('This ends the lease', 'End lease and move', 'Moved 1 message');
        await takeSoon('stuck', ['b', 'c'], { ...BILLING, batch: 3 });
    });

    it('asks again if the head is leased while the dialog is open, and not about a lease that has ended', async () => {
        await queen.push('racing', ['a', 'b']);
        await expire(await queen.take('racing', ['a'], BILLING));
        await ui.visit('queue', { queue: 'racing' });
        await ui.press('Move to dead letters');
        assert.deepEqual(await effects(), ['1', '0']);
        await takeSoon('racing', ['a', 'b'], { ...BILLING, batch: 2 });
        await ui.press('Move');
        await page.getByRole('button', { name: 'Move', exact: true }).waitFor({ state: 'detached' });
        assert.deepEqual(await effects(), ['1', '1']);
        await ui.confirm('This ends the lease', 'End lease and move', 'Moved 1 message');

        const last = await takeSoon('racing', ['b'], BILLING);
        await page.route('**/end-lease', (route) => last.complete().then(() => route.continue()), { times: 1 });
        await ui.press('Refresh');
        await ui.press('End lease');
        await ui.isTold('already ended');
        assert.equal(await ui.dialog.count(), 0);
    });

    it('shows the last error and a full queue, and what a clear skips', async () => {
        await queen.configure('full', { maxSize: 2 });
        await queen.push('full', ['a', 'b']);
        await (await queen.take('full', ['a'], BILLING)).ack([['a', 'failed', MARKUP]]);
        await ui.visit('queue', { queue: 'full' });
        await ui.sees(MARKUP, page.locator('.last-error'));
        await ui.press('Clear');
        assert.deepEqual(await effects(), ['2', '0']);
        await ui.press('Cancel');
        await ui.press('Change maxSize', page.getByRole('note').filter({ hasText: /^full/ }));
        await ui.type('maxSize', '5');
        await ui.press('Save');
        await seesWarning('maxSize was raised from 2 to 5');
        assert.ok(!await offers('Change maxSize'));
        await ui.follow('a');
        await ui.sees(MARKUP, ui.row('billing'));
    });

    it('finds a message by id, header and text, with the state of each group', async () => {
        const item = (id, payload, headers) => `{"queue":"shop","transactionId":"${id}","payload":${payload},"headers":${JSON.stringify(headers)}}`;
        await queen.post('/api/v1/push', `{"items":[${item('order-4711', `{"n":${LARGE},"note":"${MARKUP}"}`, { kind: 'gift' })},${item('other', '1', { kind: 'plain' })}]}`);
        await (await queen.take('shop', ['order-4711'], AUDIT)).complete();
        await (await queen.take('shop', ['order-4711'], BILLING)).ack([['order-4711', 'dlq', 'declined']]);
        for (const [label, value] of [['Transaction id', 'order-4711'], ['Header', 'kind:gift'], ['Payload contains', MARKUP]]) {
            await ui.visit('search');
            await ui.type(label, value);
            await page.keyboard.press('Enter');
            await ui.sees('Finished. Found 1 message.');
        }
        await page.reload();
        await ui.sees(LARGE, ui.row('order-4711'));
        assert.deepEqual(await page.locator('.group-state').allInnerTexts(), ['dead letter billing', 'completed audit']);
        await ui.visit('search', { text: 'nowhere' });
        await ui.sees('No matching message');
    });

    it('searches in steps that wait for the user, can be stopped, and end with the page', async () => {
        await queen.push('haystack', Array.from({ length: 120 }, (_, i) => `needle-${i}`));
        const search = { queue: 'haystack', text: 'needle' }, isStep = (request) => request.url().includes('messages/search');

        /* The next step is held back on its way, so that only the page can end it. The wait is shorter than the page's own timeout. */
        async function abandonStep(abandon) {
            await page.route('**/messages/search*', () => {}, { times: 1 });
            await Promise.all([page.waitForRequest(isStep), ui.press('Continue')]);
            await ui.sees('Searching.');
            await Promise.all([page.waitForEvent('requestfailed', { predicate: isStep, timeout: 50000 }), abandon()]);
        }

        await ui.visit('search', search);
        await ui.sees(/Stopped\. Found 50 messages\. Searched \d+ of 120/);
        await abandonStep(() => ui.press('Stop'));
        await ui.press('Continue');
        await ui.sees('Stopped. Found 100 messages.');
        await ui.press('Continue');
        await ui.sees('Finished. Found 120 messages.');
        assert.equal(new Set(await page.locator('td .id').allInnerTexts()).size, 120);
        await ui.press('Search');
        await ui.sees('Stopped. Found 50 messages.');
        await abandonStep(() => ui.follow('Timers'));
    });

    it('creates a queue with a field for every option, and sends only those that were set', async () => {
        await ui.visit('queues');
        await ui.press('Create a queue');
        await ui.type('Name', '  ');
        await ui.press('Create');
        await ui.sees('needs a name', ui.dialog);
        await ui.type('Name', 'busy ');
        assert.deepEqual(await page.locator('.option code').allInnerTexts(), (await api('resources/queue-options')).options.map(({ name }) => name));
        await ui.type('leaseTime', '45');
        await ui.press('Create');
        await ui.sees('already exists', ui.dialog);
        assert.notEqual((await options('busy')).leaseTime, 45);

        await ui.type('Name', MARKUP);
        await ui.type('rateLimit messages', '100');
        await ui.press('Create');
        await ui.sees(/rateLimit.*perSeconds/, ui.dialog.getByRole('alert'));
        await ui.type('rateLimit seconds', '60');
        await ui.type('namespace', MARKUP);
        await page.getByLabel('retryScope').selectOption('message');
        await page.getByLabel('retentionEnabled').check();
        assert.deepEqual((await configureSent(() => ui.confirm('Create a queue', 'Create', `Created ${MARKUP}`))).options, {
            leaseTime: 45, rateLimit: { messages: 100, perSeconds: 60 }, namespace: MARKUP, retryScope: 'message', retentionEnabled: true,
        });
        assert.equal(await ui.figure('leaseTime').innerText(), '45 seconds');
    });

    it("restores a default, keeps the broker's warning open, and saves nothing to a queue protected meanwhile", async () => {
        await ui.press('Edit options');
        await ui.type('leaseTime', '');
        await ui.type('ttl', '60');
        assert.deepEqual((await configureSent(() => ui.press('Save'))).options, { leaseTime: null, ttl: 60 });
        await seesWarning('ttl is stored but has no effect');

        await ui.press('Edit options');
        await ui.type('leaseTime', '9');
        await queen.configure(MARKUP, { protected: true });
        await ui.press('Save');
        await ui.sees('protected meanwhile', ui.dialog);
        assert.equal((await options(MARKUP)).leaseTime, 300);
    });

    it('changes no number when the user scrolls the form', async () => {
        await ui.visit('queue', { queue: 'busy', tab: 'options' });
        await ui.press('Edit options');
        await page.getByLabel('leaseTime').click();
        await page.mouse.wheel(0, 100);
        await until(async () => await ui.dialog.evaluate((dialog) => dialog.scrollTop > 0), 'the form scrolls', 60000);
        await ui.confirm('Options of busy', 'Save', 'Nothing was changed');
    });

    it("draws the backlog's history after a reload, for all queues and for one", async () => {
        await queen.push('history', ['a', 'b', 'c']);
        await until(async () => (await queen.post('/api/v1/stats/refresh', {})).json.queuesUpdated > 0, 'the backlog is measured');
        await instance.psql(`update queen.backlog_minutes set minute = minute - interval '30 minutes';
            update queen.backlog_changes set minute = minute - interval '30 minutes'`);
        const total = (await api('resources/activity')).pending;
        await queen.push('history', ['d']);
        for (const [name, query, then] of [['overview', {}, total], ['queue', { queue: 'history' }, 3]]) {
            await ui.visit(name, query);
            await page.reload();
            await ui.figure('Pending').waitFor();
            const points = await page.getByLabel('Pending and Leased').evaluate((canvas) => window.Chart.getChart(canvas).data.datasets[0].data);
            const old = points.filter(({ x, y }) => x < Date.now() - 20 * 60000 && y > 0);
            assert.deepEqual([old.at(-1)?.y, points.at(-1).y], [then, then + 1], name);
        }
    });

    it('pauses and resumes a queue, also a protected one', async () => {
        await queen.configure('valve', { protected: true });
        await queen.nothing('valve', BILLING);
        await queen.push('valve', ['a']);
        await ui.visit('queue', { queue: 'valve' });
        await ui.press('Pause');
        await ui.confirm('is protected', 'Override and pause', 'Paused valve');
        await queen.nothing('valve', BILLING);
        await ui.sees(/^paused$/, page.locator('.cause'));
        assert.ok(!await offers('Pause'));
        await ui.follow('Groups');
        await ui.sees('queue paused', ui.row('billing'));
        await ui.visit('queues');
        await ui.sees('paused', ui.row('valve'));
        await ui.follow('valve');
        await ui.press('Resume');
        await ui.confirm('1 message pending', 'Override and resume', 'Resumed valve');
        await (await takeSoon('valve', ['a'], BILLING)).complete();
    });

    it('pauses one group in its listing and resumes it in the diagnosis', async () => {
        await queen.push('valve', ['b']);
        await ui.visit('groups', { queue: 'valve' });
        await ui.press('Pause');
        await ui.confirm('Pause billing in valve?', 'Pause', 'Paused the group');
        await ui.sees('paused', ui.row('billing'));
        await queen.nothing('valve', BILLING);
        await ui.follow('billing');
        await ui.figure('Lag').getByRole('link').click();
        await ui.sees('group paused');
        await ui.press('Resume group');
        await ui.confirm('Resume billing', 'Resume', 'Resumed the group');
        await takeSoon('valve', ['b'], BILLING);
    });

    it('sets, shows and lifts the limits', async () => {
        await queen.push('slow', ['a', 'b']);
        await ui.visit('queue', { queue: 'slow', tab: 'options' });
        await ui.press('Edit limits');
        for (const [label, value] of [['maxConcurrency', '4'], ['rateLimit messages', '1'], ['rateLimit seconds', '900']]) await ui.type(label, value);
        await ui.confirm('Limits of slow', 'Save', 'Saved');
        await (await queen.take('slow', ['a'], BILLING)).complete();
        await ui.visit('queues');
        await ui.sees('1 message per 900 s', ui.row('slow'));
        await ui.follow('slow');
        await ui.sees('limited to 4 partitions at once and 1 message per 900 s');
        await ui.sees('Limited until');
        await ui.press('Change limits');
        for (const label of ['rateLimit messages', 'rateLimit seconds']) await ui.type(label, '');
        assert.deepEqual((await configureSent(() => ui.confirm('Limits of slow', 'Save', 'Saved'))).options, { rateLimit: null });
        await takeSoon('slow', ['b'], BILLING);
    });

    it('creates, edits and deletes a schedule, whose payload keeps its digits', async () => {
        const payload = `{"id":${LARGE},"price":1.50}`, route = `/api/v1/schedules/reports/${encodeURIComponent(MARKUP)}`;
        const CRON = 'Minute, hour, day, month, weekday';
        async function begin(cron) {
            await ui.press('Create a schedule');
            for (const [label, value] of [['Key', MARKUP], [CRON, cron], ['Time zone', 'Asia/Kolkata'], ['Payload', payload], ['Headers', '{"a":"b"}']]) {
                await ui.type(label, value);
            }
            await ui.press('Create');
        }
        await ui.visit('schedules', { queue: 'reports' });
        await begin('61 9 * * *');
        await ui.sees('cron: minute', ui.dialog);
        await ui.type(CRON, '30 9 * * *');
        await ui.press('Create', ui.dialog);
        await seesWarning('did not exist, so this schedule created it');
        await ui.row(MARKUP).waitFor();
        assert.equal(await ui.row(MARKUP).getByText(/ 13:00:00$/).count(), 3, 'the next times, in Tokyo');
        await begin('0 0 * * *');
        await ui.sees('already has the schedule', ui.dialog);
        await ui.press('Cancel');
        assert.equal((await queen.get(route)).json.cron, '30 9 * * *');

        await ui.press('Edit');
        await page.getByLabel('Repeat').selectOption('interval');
        await ui.type('Seconds', '3600');
        await ui.confirm('of reports', 'Save', 'Saved the schedule');
        await ui.sees('Every 3,600 seconds');
        const saved = await queen.get(route);
        assert.ok(saved.text.includes(payload), saved.text);
        assert.deepEqual([saved.json.cron, saved.json.headers], [null, { a: 'b' }]);

        await ui.press('Pause', ui.row(MARKUP));
        await ui.confirm('Pause 1 schedule?', 'Pause', 'Paused the schedule');
        await ui.follow('reports');
        await ui.sees('This queue has 1 schedule. Paused: 1.');
        await ui.follow('Show');
        await ui.press('Run', ui.row(MARKUP));
        await ui.confirm('Run 1 schedule now?', 'Run', 'Pushed 1 message');
        assert.ok((await queen.pop('reports')).text.includes(payload));
        await ui.press('Resume', ui.row(MARKUP));
        await ui.confirm('Resume 1 schedule?', 'Resume', 'It fires next at');
        await ui.press('Delete', ui.row(MARKUP));
        await ui.confirm('Delete 1 schedule?', 'Delete', 'Deleted 1 schedule');
        assert.equal((await queen.get(route)).status, 404);
    });

    it('keeps the bytes of what the user did not edit in a schedule, and pages the schedules', async () => {
        const message = String.raw`"partition":"a\nb","payload":{"z": "\u00e9\"}","2":[{"payload":1}],"d":1,"d":2}`;
        await Promise.all(Array.from({ length: 25 }, (_, i) => put(queen, 'many', `early-${i}`)));
        await put(queen, 'many', 'last', `{"everySeconds":${NEVER},${message}}`);
        await ui.visit('schedules', { queue: 'many' });
        await ui.press('Next');
        await ui.sees('26–26');
        await ui.press('Edit');
        await ui.type('Seconds', '86400');
        await ui.confirm('Schedule last', 'Save', 'Saved the schedule');
        const { text } = await queen.get('/api/v1/schedules/many/last');
        assert.ok(text.includes(`"everySeconds":86400,${message}`), text);
    });

    it('shows the group that blocks a schedule, and removes it', async () => {
        await queen.configure('nightly', { profile: 'jobs' });
        await queen.nothing('nightly');
        await put(queen, 'nightly', MARKUP, { everySeconds: NEVER, payload: 1, overlap: 'skip' });
        for (const tick of [0, 1]) {
            await makeDue(instance, 'nightly', tick);
            await untilSchedule(queen, 'nightly', MARKUP, ({ lastFiredAt, skipped }) => lastFiredAt && skipped === tick);
        }
        await ui.visit('overview');
        await ui.sees('for a consumer in the default group. Start one, or remove the group');
        await ui.visit('schedules', { queue: 'nightly' });
        await ui.sees(/blocked The schedule .* the default group.* remove it/);
        await ui.visit('queue', { queue: 'nightly', tab: 'diagnosis' });
        await ui.sees('schedules blocked');
        await ui.press('Remove group');
        await ui.confirm('Remove the default group from nightly?', 'Remove anyway', 'Removed the group');
    });

    describe('on a host that lacks a key', () => {
        before(async () => {
            await queen.configure('secret', { encryptionEnabled: true });
            await queen.push('secret', ['rare-1']);
            await put(queen, 'secret', 'sealed');
            await instance.down();
            delete instance.env.QUEEN_ENCRYPTION_KEY;
            await instance.up();
            queen.close();
            queen = new Queen(instance);
        });

        it('shows an overdue schedule, and offers no edit that would lose its payload', async () => {
            await queen.post('/api/v1/system/kv-timers', { timersFire: false });
            await makeDue(instance, 'secret', 0);
            await ui.visit('queue', { queue: 'secret' });
            await ui.sees('schedules overdue');
            await ui.follow('Show');
            await ui.sees(/overdue since/, ui.row('sealed'));
            await ui.sees('Cannot be decrypted', ui.row('sealed'));
            assert.deepEqual(await ui.row('sealed').locator('.actions button').allInnerTexts(), ['Run', 'Pause', 'Delete']);
        });

        it('says what a search could not read or list', async () => {
            await queen.post('/api/v1/push', { items: [{ queue: 'large', transactionId: 'rare-2', payload: 'rare-'.repeat(60000) }] });
            await queen.push('cleared', ['rare-3']);
            await (await queen.take('cleared', ['rare-3'], BILLING)).ack([['rare-3', 'dlq', MARKUP]]);
            await queen.request('DELETE', '/api/v1/queues/cleared/clear');
            await ui.visit('search', { text: 'rare-' });
            await ui.sees('Finished. Found 2 messages.');
            await ui.sees('could not read 1 message that this host cannot decrypt');
            await ui.sees('Too large to list: 293 KiB', ui.row('rare-2'));
            await ui.sees('Only the dead letter is left', ui.row('rare-3'));
            await ui.follow('rare-3');
            await ui.sees('Dead letters', page.locator('h1'));
            await ui.row('cleared').waitFor();
            await ui.visit('search', { transactionId: 'rare-1' });
            await ui.follow('rare-1');
            await ui.sees('Cannot be decrypted', page.locator('pre'));
        });
    });

    it('warns of a dead keeper, and says what to do', async () => {
        fs.writeFileSync(`${instance.runDir}/pid/keeper.stopping`, ''); // its supervisor starts no other
        await instance.killAll('keeper');
        await until(async () => (await queen.get('/health')).json.keeper === 'stopped', 'the keeper counts as stopped');
        await ui.visit('overview');
        assert.match(await page.locator('.finding').first().innerText(), /^keeper stopped/);
        await ui.follow('What to do');
        await ui.sees('The keeper does not run. Read its log and restart it');
    });
});
