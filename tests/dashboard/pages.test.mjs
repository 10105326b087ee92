// Every page and action of the dashboard, without authentication. The tests share one instance and one tab.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { ageGroup } from '../lib/internals/groups.mjs';
import { startInstance } from '../lib/instance.mjs';
import { Queen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const BILLING = { consumerGroup: 'billing', subscriptionMode: 'all', batch: 1 };
const LARGE = '12345678901234567890123';
const numbered = (length, prefix) => Array.from({ length }, (_, i) => prefix + String(i).padStart(2, '0'));

describe('dashboard', () => {
    let instance, browser, queen, ui, page;
    const api = async (target) => (await queen.get(`/api/v1/${target}`)).json;
    const deadLetters = async (queue) => (await queen.dlq({ queue, count: true })).json.total;

    async function bury(queue, ids, reason) {
        await queen.push(queue, ids);
        for (const id of ids) await (await queen.take(queue, [id], BILLING)).ack([[id, 'dlq', reason]]);
    }

    before(async () => {
        instance = await startInstance({ workers: 1 });
        queen = new Queen(instance);
        browser = await launch();
        ui = await Dashboard.open(browser, instance.url);
        page = ui.page;
    });
    afterEach(() => ui.assertClean());
    after(async () => {
        await browser?.close();
        queen?.close();
        await instance?.stop();
    });

    it('is served with a strict CSP, and leaves other paths their JSON 404', async () => {
        const policy = (await queen.get('/')).headers['content-security-policy'];
        assert.match(policy, /^default-src 'none'; script-src 'self';/);
        assert.doesNotMatch(policy, /unsafe|\*|http/);
        for (const target of ['/dashboard/missing.js', '/dashboard/tsconfig.json', '/dashboard/', '/.queen/dashboard/index.html']) {
            assert.equal((await queen.get(target)).json.code, 'no_such_route', target);
        }
        assert.equal((await queen.post('/', {})).status, 404);
    });

    it('has an empty state on every list', async () => {
        for (const name of ['overview', 'queues', 'groups', 'messages', 'traces', 'dead-letters', 'timers', 'schedules', 'kv']) {
            await ui.visit(name);
            assert.match(await page.locator('.empty').innerText(), /\bno /i, name);
        }
        await ui.visit('queue', { queue: 'missing' });
        await ui.sees('Queue not found');
    });

    it('updates the rates and the backlog by itself', async () => {
        await ui.visit('overview');
        await queen.push('live', numbered(7, 'm'));
        await ui.figure('Pending').getByText('7').waitFor({ timeout: 90000 });
        await ui.sees(/^(growing|not shrinking)$/, ui.row('live'));
        const drawn = (chart) => page.getByLabel(chart).evaluate((canvas) => window.Chart.getChart(canvas).data.datasets[0].data);
        const pending = await drawn('Pending and Leased'), rise = pending.findIndex(({ y }) => y === 7);
        const rate = (await drawn('Pushed and Consumed')).find(({ x }) => x === pending[rise].x);
        assert.equal(Math.round(rate.y * (rate.x - pending[rise - 1].x) / 1000), 7);
    });

    it('gets past rates from the activity route', async () => {
        await instance.psql(`insert into queen.queue_metrics_minute (minute, queue_id, seconds, pushed, consumed, pending, partitions)
            select date_trunc('minute', now() - interval '5 minutes'), id, 60, 120, 30, 0, 1 from queen.queues where name = 'live'`);
        const { minutes } = await api('resources/activity?minutes=10');
        assert.equal(minutes.length, 10);
        assert.deepEqual(minutes.filter((m) => m.consumedPerSecond > 0).map((m) => [m.pushedPerSecond, m.consumedPerSecond]), [[2, 0.5]]);
        assert.match((await api('resources/activity?minutes=61')).error, /minutes .* 60/);
    });

    it('unblocks a late queue in three clicks', async () => {
        await queen.push('orders', ['poison', 'good']);
        await (await queen.take('orders', ['poison'], BILLING)).ack([['poison', 'failed', 'bad address']]);
        await ui.visit('overview');
        await ui.follow('orders');
        await ui.sees('Head message: poison');
        assert.equal(await ui.figure('Retries used').innerText(), '1 of 3');
        await ui.press('Move to dead letters');
        await ui.confirm('billing skips poison', 'Move', 'Moved 1 message');
        await queen.take('orders', ['good'], { ...BILLING, consumer: '<b>web-1</b>' });
        assert.equal(await deadLetters('orders'), 1);
        await ui.press('Refresh');
        await ui.sees('Leased until');
        assert.equal(await ui.figure('Holder').innerText(), '<b>web-1</b>');
    });

    it('names the pop without a group that holds a queue back, and removes it', async () => {
        await queen.push('held', ['a', 'b', 'c']);
        await (await queen.take('held', ['a'], { batch: 1 })).complete();
        await (await queen.take('held', ['a', 'b', 'c'], { ...BILLING, batch: 3 })).complete();
        await ageGroup(instance, 'held', '__QUEUE_MODE__');
        await ui.visit('queue', { queue: 'held' });
        await ui.sees('The default group holds back 2 messages');
        await ui.press('Remove group');
        await ui.confirm('2 messages pending', 'Remove', 'Removed the group');
        assert.equal((await api('resources/queues/held')).totals.pending, 0);
    });

    it('previews and makes seeks of a group and of one partition, and removes the group', async () => {
        async function seek(position, skipped, again, localTime) {
            await ui.press('Seek');
            await page.getByLabel('Move to').selectOption(position);
            if (localTime) await ui.type('Local time', localTime);
            await ui.press('Preview');
            assert.equal(await ui.figure('Messages skipped').innerText(), skipped);
            assert.equal(await ui.figure('Messages delivered again').innerText(), again);
            await ui.confirm('Seek billing', 'Seek', 'Moved the group');
            return (await api('resources/queues/held')).totals.pending;
        }
        await ui.visit('groups', { queue: 'held' });
        const threeHoursAgoInTokyo = new Date(Date.now() + 6 * 3600000).toISOString().slice(0, 16);
        assert.equal(await seek('time', '0', '3', threeHoursAgoInTokyo), 3);
        await queen.push('held', ['d'], 'other');
        await ui.visit('queue', { queue: 'held', partition: 'Default' });
        assert.equal(await seek('end', '3', '0'), 1);
        await ui.visit('queue', { queue: 'held', tab: 'groups' });
        assert.equal(await seek('start', '0', '3'), 4);
        await ui.press('Remove');
        await ui.confirm('4 messages pending', 'Remove anyway', 'Removed the group');
        await ui.sees('No groups found');
    });

    it('pushes a message; names and payloads stay text and numbers keep their digits', async () => {
        const name = '<b>a/b?c#d&e+%2F é</b>', payload = `{"id":${LARGE},"price":1.50,"note":"<b>bold</b>"}`;
        await ui.visit('queues');
        await ui.press('Push a test message');
        await ui.type('Queue', name);
        await ui.type('Partition', name);
        await ui.type('Payload', '{"id":');
        await ui.press('Push');
        await ui.sees('not valid JSON', ui.dialog);
        await ui.type('Payload', payload);
        await ui.confirm('Push a test', 'Push', 'The message is queued');
        await ui.follow(name);
        await ui.sees('No consumer has read this queue yet');
        await ui.follow('Browse messages');
        await ui.press(`{ "id": ${LARGE}, "price": 1.50, "note": "<b>bold</b>" }`);
        await ui.sees(`"id": ${LARGE},`, ui.dialog);
        assert.equal(await page.locator('b').count(), 0);
        assert.ok((await queen.pop(name)).text.includes(payload));
    });

    it('refuses a name that the browser would turn into another route', async () => {
        await queen.push('dots', ['a'], '..');
        await queen.take('dots', ['a'], BILLING);
        await ui.visit('queue', { queue: 'dots' });
        await ui.press('Seek');
        await ui.sees('cannot address the name ".."', page);
    });

    it('shows messages with their traces, and looking changes no cursor', async () => {
        const cursors = () => instance.psql(`select c::text from queen.log_consumers c
            union all select g::text from queen.consumer_groups_metadata g order by 1`);
        const [{ partitionId }] = (await api('messages?queue=live')).messages;
        await queen.post('/api/v1/traces', { partitionId, transactionId: 'm03', traceNames: ['checkout'], data: { step: 'charged' } });
        const earlier = await cursors();
        for (const tab of ['diagnosis', 'groups', 'partitions', 'options']) await ui.visit('queue', { queue: 'live', tab });
        await ui.visit('queue', { queue: 'orders', consumerGroup: 'unknown' });
        await ui.visit('messages', { queue: 'live', status: 'pending' });
        assert.equal(await ui.row('live').count(), 7);
        for (const link of ['Traces', 'checkout', 'm03']) await ui.follow(link);
        await ui.sees('Message id');
        await ui.sees('{ "step": "charged" }');
        assert.equal(await cursors(), earlier);
    });

    it('edits options, clears a queue and deletes it', async () => {
        await ui.visit('queue', { queue: 'live', tab: 'options' });
        await ui.press('Edit options');
        await ui.type('retryLimit', '9');
        await queen.configure('live', { leaseTime: 77 });
        await ui.confirm('7 messages', 'Save', 'Saved');
        assert.deepEqual([await ui.figure('retryLimit').innerText(), await ui.figure('leaseTime').innerText()], ['9 retries', '77 seconds']);
        await queen.configure('live', { protected: true });
        await ui.press('Edit options');
        await ui.type('retryLimit', '8');
        await ui.confirm('is protected', 'Override and save', 'Saved');
        assert.equal((await api('resources/queues/live')).options.retryLimit, 8);
        await ui.press('Clear');
        await ui.confirm('deletes 7 messages', 'Clear', 'Deleted 7 messages');
        await queen.push('live', ['last']);
        await ui.press('Delete');
        await ui.confirm('with 1 message,', 'Delete', 'Deleted live');
        assert.equal((await queen.get('/api/v1/resources/queues/live')).status, 404);
    });

    it('purges one Python exception, and not the others that begin with the same line', async () => {
        for (const name of ['KeyError', 'OSError']) await bury('traces', [name], `Traceback (most recent call last):\n  File "a.py", line 1\n${name}: no`);
        await ui.visit('dead-letters', { queue: 'traces' });
        await ui.press('Purge', ui.row('KeyError: no'));
        await ui.confirm('Purge 1 dead letter?', 'Purge', 'Purged 1 dead letter');
        assert.equal(await deadLetters('traces'), 1);
        await queen.delete('traces');
    });

    it('groups dead letters by reason, purges only those it counted, and replays in order', async () => {
        for (const id of ['t1', 't2', 't3']) await bury('mail', [id], `timeout of ${id}\n${'    at send (mail.js:1)\n'.repeat(500)}`);
        await bury('mail', ['n1', 'n2']);
        const { reason } = (await api('dlq/reasons?queue=mail')).reasons.find(({ count }) => count === 2);
        await ui.visit('dead-letters', { queue: 'mail' });
        await ui.press('Purge', ui.row(reason));
        await ui.dialog.waitFor();
        await bury('mail', ['n3']);
        await ui.confirm('Purge 2 dead letters?', 'Purge', 'Purged 2 dead letters');
        assert.equal(await deadLetters('mail'), 4);
        const expected = (await queen.dlq({ queue: 'mail' })).json.messages.reverse().map(({ data }) => data);

        await ui.sees('3 variants, such as: timeout of t1', ui.row('timeout of <*>'));
        const desktop = page.viewportSize();
        await page.setViewportSize({ width: 360, height: 720 });
        const right = await page.locator('main').evaluate((main) => Math.max(...[...main.querySelectorAll('button')].map((b) => b.getBoundingClientRect().right)));
        await page.setViewportSize(desktop);
        assert.ok(right <= 360, `on a phone, a button ends at ${right}`);
        await ui.press('Replay', ui.row('timeout'));
        await ui.dialog.getByLabel('To every group, under a new id').check();
        await ui.sees('Every group of the queue', ui.dialog);
        await ui.confirm('Replay 3 dead letters?', 'Replay', 'Replayed 3 dead letters');
        await ui.follow(reason);
        await ui.press('Replay', ui.row('n3'));
        await ui.dialog.getByLabel('To every group, under a new id').check();
        await ui.confirm('Every group of the queue', 'Replay', 'Replayed 1 dead letter');
        assert.deepEqual((await queen.pop('mail', { ...BILLING, batch: 10 })).json.messages.map(({ data }) => data), expected);
    });

    it('replays one dead letter, or all, only to the group that failed', async () => {
        const AUDIT = { ...BILLING, consumerGroup: 'audit', batch: 10 };
        await bury('shared', ['s1', 's2'], 'broken');
        await (await queen.take('shared', ['s1', 's2'], AUDIT)).complete();
        await ui.visit('dead-letters', { queue: 'shared' });
        await ui.follow('broken');
        for (const [id, button, place] of [['s1', 'Replay', ui.row('s1')], ['s2', 'Replay all']]) {
            await ui.press(button, place);
            await ui.sees('only to the group that failed it', ui.dialog);
            assert.equal(await ui.dialog.getByText('Every group of the queue').isVisible(), false);
            await ui.confirm('Replay 1 dead letter?', 'Replay', 'Replayed 1 dead letter');
            const { messages: [message] } = (await queen.pop('shared', { ...BILLING, wait: true })).json;
            assert.equal(message.transactionId, id);
            await queen.ackBatch([{ transactionId: message.transactionId, partitionId: message.partitionId, leaseId: message.leaseId }], 'billing');
            await queen.nothing('shared', AUDIT);
        }
    });

    it('replays more dead letters than one step takes', async () => {
        await queen.pushItems(numbered(600, 'p').map((partition) => ({ queue: 'bulk', partition, payload: 1 })));
        while (await deadLetters('bulk') < 600) {
            const { messages } = (await queen.pop('bulk', { ...BILLING, batch: 60, partitions: 60 })).json;
            await queen.ackBatch(messages.map(({ transactionId, partitionId, leaseId }, i) => (
                { transactionId, partitionId, leaseId, status: 'dlq', error: i % 2 ? 'odd' : 'even' })), 'billing');
        }
        await ui.visit('dead-letters', { queue: 'bulk' });
        await ui.press('Replay all');
        await ui.confirm('Replay 600 dead letters?', 'Replay', 'Replayed 600 dead letters');
        assert.equal(await deadLetters('bulk'), 0);
    });

    it('pages timers, shows a payload and cancels one', async () => {
        const payload = Buffer.from(`["é",${LARGE}]`).toString('base64');
        await queen.post('/api/v1/timers', {
            operations: numbered(26, 'due/').map((timerKey) => ({ op: 'schedule', queue: 'mail', timerKey, txn: timerKey, delayMs: 3600000, payload })),
        });
        await queen.post('/api/v1/timers', { operations: [{ op: 'schedule', queue: 'later', timerKey: 'other', txn: 't', delayMs: 3600000, payload }] });
        await ui.visit('timers');
        await ui.sees('later', ui.row('other'));
        await ui.press('Next');
        await ui.sees('26–27');
        await ui.type('Queue', 'mail');
        await ui.sees('1–25');
        await ui.press('Next');
        await ui.sees('26–26');
        await ui.press('Payload', ui.row('due/25'));
        await ui.sees(`["é",${LARGE}]`, ui.dialog);
        await ui.press('Close');
        await ui.visit('timers', { queue: 'mail', key: 'due/25' });
        await ui.press('Cancel');
        await ui.confirm('Cancel 1 timer?', 'Cancel timer', 'Cancelled 1 timer');
        assert.equal((await api('timers/mail/due/25')).found, false);
    });

    it('searches key/value entries, and deletes one unless it has changed', async () => {
        const put = (key) => queen.request('PUT', `/api/v1/kv/carts/${key}`, { body: `{"value":${LARGE},"forever":true}` });
        await Promise.all(['ann', 'bob'].map(put));
        await ui.visit('kv');
        await ui.follow('carts');
        await ui.sees(LARGE);
        await ui.type('Key starts with', 'b');
        await ui.row('ann').waitFor({ state: 'detached' });
        await put('bob');
        await ui.press('Delete');
        await ui.press('Delete', ui.dialog);
        await ui.sees('has changed', ui.dialog);
        await ui.visit('namespace', { namespace: 'carts' });
        await ui.press('Delete', ui.row('bob'));
        await ui.confirm('Delete 1 entry?', 'Delete', 'Deleted 1 entry');
        assert.deepEqual((await api('resources/kv/namespaces')).namespaces, [{ namespace: 'carts', keys: 1 }]);
    });

    it('shows the system and switches maintenance', async () => {
        await ui.visit('system');
        await ui.sees(String(instance.pids().worker[0]), ui.row('worker'));
        for (const label of ['Registry hit rate', 'Ack rows / commit', 'Messages in the spool', 'Connections']) {
            assert.match(await ui.figure(label).innerText(), /^\d/, label);
        }
        for (const [kind, field] of [['push', 'maintenanceMode'], ['pop', 'popMaintenanceMode']]) {
            for (const [verb, state] of [['Start', 'on'], ['End', 'off']]) {
                await ui.press(`${verb} ${kind} maintenance`);
                await ui.confirm('maintenance?', verb, `${kind} maintenance ${state}`);
                assert.equal((await api('system/maintenance'))[field], state === 'on');
            }
        }
    });

    it('says that the spool is off', async () => {
        await ui.page.route('**/system/shared-state*', async (route) => route.fulfill({ json: { ...await api('system/shared-state'), spoolEnabled: false } }));
        await ui.visit('queues');
        await ui.visit('system');
        await ui.sees('The spool is off');
        await ui.page.unroute('**/system/shared-state*');
    });

    it('works by keyboard, and Enter alone confirms nothing destructive', async () => {
        await ui.visit('queues');
        await page.keyboard.type('/orders');
        await ui.row('mail').waitFor({ state: 'detached' });
        await ui.loaded();
        for (const key of ['Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
        await ui.sees('Diagnosis');
        for (const key of ['Tab', 'Tab', 'Tab', 'Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
        await ui.sees('Clear orders?', ui.dialog);
        await page.keyboard.press('Enter');
        await ui.dialog.waitFor({ state: 'detached' });
        assert.equal(await page.locator(':focus').innerText(), 'Clear');
        assert.equal((await api('resources/queues/orders')).totals.total, 2);
    });

    it('follows the system theme and remembers a switch', async () => {
        const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
        const light = await background();
        await page.emulateMedia({ colorScheme: 'dark' });
        assert.notEqual(await background(), light);
        await ui.press('Switch theme');
        await page.reload();
        await page.locator('h1').waitFor();
        assert.equal(await background(), light);
    });

    it('shows loading, reports a lost connection and recovers', async () => {
        let release;
        const held = new Promise((resolve) => { release = resolve; });
        await page.route('**/dlq/reasons*', (route) => held.then(() => route.abort()), { times: 1 });
        await ui.follow('Dead letters');
        await ui.sees('Grouped by reason');
        await ui.sees('Loading…');
        release();
        await ui.sees('The broker did not answer');
        await ui.press('Try again');
        await ui.sees('bad address');
    });

    it('updates soon after one slow answer, and within a minute after several', async (t) => {
        const tab = await Dashboard.open(browser, instance.url);
        t.after(() => tab.page.close());
        await tab.page.clock.install();
        await tab.page.clock.pauseAt(Date.now() + 3_600_000);
        let requests = 0;
        await tab.page.route('**/consumer-groups?*', async (route) => {
            requests++;
            await tab.page.clock.fastForward('00:10');
            await route.continue();
        });
        await tab.visit('groups');
        for (const [wait, expected] of [['00:05', 2], ['00:55', 2], ['00:05', 3]]) {
            await tab.page.clock.fastForward(wait);
            await tab.loaded();
            assert.equal(requests, expected);
        }
        tab.assertClean();
    });

    it('pages and searches 1,000 queues and 2,000 partitions', async () => {
        await instance.psql(`insert into queen.queues (id, name) select gen_random_uuid(), 'many-' || lpad(n::text, 5, '0') from generate_series(1, 1000) n;
            select queen.log_provision_v1(array_agg('many-00001'::text), array_agg('many-' || lpad(n::text, 6, '0'))) from generate_series(1, 2000) n;
            analyze queen.queues, queen.log_partitions, queen.log_catalog`);
        for (const [name, query, total, last] of [
            ['queues', { search: 'many', sort: 'name' }, '1,000', 'many-01000'],
            ['queue', { queue: 'many-00001', tab: 'partitions' }, '2,000', 'many-002000'],
        ]) {
            await ui.visit(name, query);
            await ui.press('Next');
            await ui.sees(`26–50 of ${total}`);
            assert.equal(await ui.row('many').count(), 25);
            assert.equal(await page.locator(':focus').innerText(), 'Next');
            await ui.type('Search', last.toUpperCase());
            await ui.row(last).waitFor();
            assert.equal(await ui.row('many').count(), 1);
        }
    });
});
