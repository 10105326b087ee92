// The user's place in the dashboard: the focus across a refresh, Back, Next, and a shared address.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { HOUR, jobIds, jobQueue, wide } from '../lib/jobs.mjs';
import { unique, useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('dashboard keeping the place', () => {
    const c = useQueen({ workers: 1 });
    let browser, ui;
    const column = (title) => ui.page.locator(`td[data-title="${title}"]`).allTextContents();
    const hasFocus = (control) => control.evaluate((element) => element === document.activeElement);
    const buttonIn = (row, name) => row.getByRole('button', { name, exact: true });
    const subscribe = async (queue, consumerGroup) => {
        await c.queen.push(queue, [consumerGroup]);
        await c.queen.take(queue, [consumerGroup], { consumerGroup, subscriptionMode: 'all', batch: 1, leaseSeconds: HOUR });
    };

    /* Unlike a user's click, this leaves the focus where it is. */
    async function refresh() {
        await buttonIn(ui.page, 'Refresh').dispatchEvent('click');
        await ui.loaded();
    }

    async function next() {
        await ui.press('Next');
        await ui.loaded();
    }

    before(async () => {
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    afterEach(() => ui.assertClean());
    after(() => browser?.close());

    it('keeps the focus in a row that moves, and gives it to no other row when that one goes', async () => {
        const group = unique('group'), [first, second] = [unique('a'), unique('b')];
        for (const queue of [first, second]) await subscribe(queue, group);
        await ui.visit('groups', { search: group });
        const pause = buttonIn(ui.row(second), 'Pause');
        await pause.focus();
        await refresh();
        assert.ok(await hasFocus(pause));
        await c.queen.push(second, ['m']);
        await refresh();
        assert.deepEqual([await column('Queue'), await hasFocus(pause)], [[second, first], true]);
        await c.queen.delete(second);
        await refresh();
        assert.equal(await ui.page.locator('tbody :focus').count(), 0);
        assert.equal(await ui.page.locator('.panel :focus').count(), 1);
    });

    it('keeps the focus on a count that changes, in a notice, and behind a dialog or a failed refresh', async () => {
        const queue = unique('q');
        await c.queen.push(queue, ['first']);
        for (const group of ['one', 'two']) {
            await c.queen.take(queue, ['first'], { consumerGroup: group, subscriptionMode: 'all' });
            await c.queen.post(`/api/v1/consumer-groups/${group}/queues/${queue}/pause`, {});
        }
        const pending = ui.row('two').locator('[data-title="Pending"] a');
        const resume = buttonIn(ui.page.locator('.notice', { hasText: 'group two' }), 'Resume group');
        for (const [tab, control] of [['groups', pending], ['diagnosis', resume]]) {
            await ui.visit('queue', { queue, tab });
            await control.focus();
            await c.queen.push(queue, [tab]);
            await refresh();
            assert.ok(await hasFocus(control), tab);
        }
        await ui.page.route(/\/why/, (route) => route.abort());
        await refresh();
        await ui.page.unrouteAll();
        await refresh();
        assert.ok(await hasFocus(resume), 'after a failure');
        await resume.click();
        await ui.dialog.waitFor();
        await refresh();
        await ui.press('Cancel', ui.dialog);
        await ui.dialog.waitFor({ state: 'detached' });
        assert.ok(await hasFocus(resume), 'after a dialog');
    });

    it('repeats no message or dead letter on the next page while more arrive', async () => {
        const queue = await jobQueue(c.queen, [], { leaseTime: HOUR });
        async function bury(ids) {
            await c.queen.push(queue, ids);
            await (await c.queen.take(queue, ids, wide(ids.length))).ack(ids.map((id) => [id, 'dlq', 'no']));
        }
        const ids = jobIds(27);
        await bury(ids);
        for (const page of ['messages', 'reason']) {
            await ui.visit(page, { queue });
            const shown = await column('Message'), later = jobIds(3, page);
            await bury(later);
            await next();
            assert.deepEqual([...shown, ...await column('Message')].sort(), ids.toSorted(), page);
            ids.push(...later);
        }
    });

    it('neither repeats nor skips a row on the next page when pushes change the order', async () => {
        const queue = unique('q'), names = jobIds(27, 'p');
        await c.queen.pushItems(names.map((partition) => ({ queue, partition, payload: 1 })));
        await ui.visit('queue', { queue, tab: 'partitions' });
        const shown = await column('Partition'), left = names.filter((name) => !shown.includes(name));
        await c.queen.push(queue, ['more'], left[0]);
        await next();
        assert.deepEqual((await column('Partition')).sort(), left.sort());
    });

    it('goes back to the same page of a list, and to all that a search has found', async () => {
        const queue = unique('q');
        await c.queen.pushItems(jobIds(55).map((transactionId) => ({ queue, transactionId, payload: 'needle' })));
        async function leaveAndReturn() {
            const shown = await column('Message');
            await ui.follow(shown.at(-1));
            await ui.page.locator('h1', { hasText: shown.at(-1) }).waitFor();
            await ui.page.goBack();
            await ui.page.locator('td[data-title="Message"]').first().waitFor();
            await ui.loaded();
            assert.deepEqual(await column('Message'), shown);
        }
        await ui.visit('messages', { queue });
        await next();
        await leaveAndReturn();
        await ui.visit('search', { queue, text: 'needle' });
        await ui.press('Continue');
        await ui.sees('Found 55 messages');
        await leaveAndReturn();
    });

    it('has the page of a list in the address', async () => {
        const queue = unique('q'), names = jobIds(52, 'p'), pageInAddress = () => new URLSearchParams(ui.page.url().split('?')[1]).get('page');
        await c.queen.pushItems(names.map((partition) => ({ queue, partition, transactionId: partition, payload: 1 })));
        await c.queen.post('/api/v1/kv', names.map((key) => ({ op: 'put', ns: queue, key, value: 1, forever: true })));
        const firstCells = () => ui.page.locator('td:first-child').allTextContents();
        for (const [page, query] of [['queue', { queue, tab: 'partitions' }], ['messages', { queue }], ['namespace', { namespace: queue }]]) {
            await ui.visit(page, query);
            await next();
            const second = await firstCells();
            assert.equal(pageInAddress(), '2', page);
            await next();
            const third = await firstCells();
            await ui.visit(page, { ...query, page: 2 });
            assert.deepEqual(await firstCells(), second, page);
            await next();
            assert.deepEqual(await firstCells(), third, page);
        }
        await ui.visit('namespace', { namespace: queue, page: 1e9 });
        assert.deepEqual([pageInAddress(), (await firstCells()).length], ['3', 2]);
        await ui.press('Previous');
        await ui.sees('26–50');
        await ui.type('Key starts with', 'p51');
        await ui.page.locator('.pager').waitFor({ state: 'detached' });
        assert.equal(pageInAddress(), null);
    });

    it('has the pages of the Jobs page in the address', async () => {
        const queue = unique('paged');
        for (const name of jobIds(11, queue)) await c.queen.configure(name, { profile: 'jobs' });
        await ui.visit('jobs', { queue });
        await next();
        assert.match(ui.page.url(), /queuesPage=2/);
        await ui.page.reload();
        await ui.sees('11–11 of 11');
    });

    it('recovers every page from an outage by itself', async (t) => {
        const queue = await jobQueue(c.queen, ['a']), tab = await Dashboard.open(browser, c.instance.url);
        t.after(() => tab.page.close());
        await tab.page.clock.install();
        async function outage(open) {
            await tab.page.route('**/api/v1/**', (route) => route.fulfill({ status: 503, json: { error: 'database unavailable' } }));
            await open();
            await tab.sees('database unavailable');
            await tab.page.unrouteAll();
            await tab.page.clock.fastForward('00:05');
            await tab.page.getByText('database unavailable').first().waitFor({ state: 'detached' });
        }
        for (const page of ['timers', 'kv', 'traces', 'search']) await outage(() => tab.visit(page, { text: 'x' }));
        await outage(() => tab.visit('queue', { queue }));
        await tab.row('ready').waitFor();
        await outage(() => tab.page.reload());
        tab.assertClean();
    });

    describe('after a failure', () => {
        let tab;

        async function fail(requests, status, open) {
            await tab.page.unrouteAll();
            await tab.page.route(requests, (route) => route.fulfill({ status, json: { error: `failed with ${status}` } }));
            await open();
            await tab.sees(`failed with ${status}`);
        }

        /* Lets a pause go by, and counts the requests that this starts. */
        async function repeats() {
            await tab.page.evaluate(() => {
                window.sent = 0;
                window.realFetch ??= window.fetch.bind(window);
                window.fetch = (...request) => {
                    window.sent++;
                    return window.realFetch(...request);
                };
            });
            await tab.page.clock.fastForward('01:00');
            return tab.page.evaluate(() => window.sent);
        }

        before(async () => {
            tab = await Dashboard.open(browser, c.instance.url);
            await tab.page.clock.install({ time: 0 });
            await tab.page.clock.pauseAt(HOUR * 1000);
        });
        afterEach(() => tab.assertClean());
        after(() => tab?.page.close());

        for (const [page, requests, status] of [['kv', '**/kv/namespaces', 403], ['search', '**/messages/search*', 500]]) {
            it(`does not repeat a ${status} on the page ${page}`, async () => {
                await fail(requests, status, () => tab.visit(page, { text: 'x' }));
                assert.equal(await repeats(), 0);
            });
        }

        it('lets the user stop a search that waits for an outage to end', async () => {
            await fail('**/messages/search*', 503, () => tab.visit('search', { text: 'x' }));
            assert.match(await tab.page.locator('.search-progress').innerText(), /^Searching/);
            await tab.press('Stop');
            assert.equal(await repeats(), 0);
        });

        it("shows a queue's tabs without its summary", async () => {
            const queue = await jobQueue(c.queen, ['a']), tabs = () => tab.page.locator('.tabs a').allInnerTexts();
            await fail(({ pathname }) => pathname.endsWith(`/queues/${queue}`), 503, () => tab.visit('queue', { queue, tab: 'groups' }));
            assert.deepEqual(await tabs(), ['Diagnosis', 'Groups', 'Leases', 'Partitions', 'Options']);
            await tab.page.unrouteAll();
            await tab.press('Refresh');
            await tab.loaded();
            assert.equal((await tabs())[0], 'Jobs');
        });

        it('starts again only after an outage, and not while the tab is hidden', async () => {
            const hide = (hidden) => tab.page.evaluate((value) => {
                Object.defineProperty(document, 'hidden', { value, configurable: true });
            }, hidden);
            await fail('**/whoami', 400, () => tab.page.reload());
            assert.equal(await repeats(), 0);
            await fail('**/whoami', 503, () => tab.press('Try again'));
            await hide(true);
            assert.equal(await repeats(), 0);
            await hide(false);
            assert.equal(await repeats(), 1);
        });
    });

    it('offers nothing on the page of a queue or job that is gone, until it is back', async () => {
        for (const page of ['job', 'queue']) {
            const queue = await jobQueue(c.queen, ['a']), shown = () => ui.page.locator('main :is(button, dl, table):visible').allInnerTexts();
            await ui.visit(page, { queue, transactionId: 'a' });
            await c.queen.delete(queue);
            await refresh();
            assert.deepEqual(await shown(), ['Try again'], page);
            await c.queen.configure(queue, { profile: 'jobs' });
            await c.queen.push(queue, ['a']);
            await refresh();
            assert.ok((await shown()).includes('Cancel'), page);
        }
    });

    it('shares a time filter as the same moment in another zone', async () => {
        const abroad = await browser.newPage({ timezoneId: 'America/New_York' });
        for (const page of ['messages', 'search']) {
            await ui.visit(page, { text: 'x' });
            await ui.type('Pushed before', '2026-01-10T12:30');
            if (page === 'search') await ui.press('Search');
            const [request] = await Promise.all([abroad.waitForRequest(/[?&]to=/), abroad.goto(await ui.page.evaluate(() => location.href))]);
            assert.equal(new URL(request.url()).searchParams.get('to'), '2026-01-10T03:30:00.000Z');
            assert.equal(await abroad.getByLabel('Pushed before').inputValue(), '2026-01-09T22:30');
        }
        await abroad.close();
    });
});
