// On every page, a group whose condition always holds looks like a plain one, but for its marks.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { FilteredGroup, WHERE } from '../lib/filters.mjs';
import { expireLeases } from '../lib/internals/cursors.mjs';
import { until } from '../lib/queen.mjs';
import { differences, normalText } from '../lib/twins/compare.mjs';
import { BUSY } from '../lib/twins/history.mjs';
import { ALWAYS, lastingDifferences, QUEUE as queue, useTwins } from '../lib/twins/twin.mjs';
import { Dashboard, launch } from './lib/browser.mjs';
import { PAGES } from './lib/pages.mjs';

const twins = useTwins(), [, filtered] = twins;
const onBoth = (action) => Promise.all(twins.map(action));

const showBatch = async (ui) => {
    await ui.press('Show the batch');
    await ui.dialog.waitFor();
};

const openSeek = async (ui) => {
    await ui.press('Seek', ui.row('no stock'));
    await ui.dialog.waitFor();
};

/** Each is a page, its parameters, and perhaps what the user does there. */
const views = (twin) => [
    ...['overview', 'queues', 'jobs', 'workers', 'groups', 'traces', 'dead-letters', 'schedules'].map((page) => [page, {}]),
    ['queue', { queue, tab: 'diagnosis' }, showBatch],
    ...['groups', 'leases', 'partitions', 'options'].map((tab) => ['queue', { queue, tab }]),
    ['group', { queue, consumerGroup: 'g' }, openSeek],
    ...['', 'pending', 'processing', 'retrying'].map((status) => ['messages', { queue, status }]),
    ['message', { partitionId: twin.partitionId('leased'), transactionId: 'leased-11' }],
    ['search', { queue, text: 'offset' }, (ui) => ui.sees('Finished')],
    ['worker', { id: 'w', queue }], ['trace', { name: 'flow' }], ['reason', { queue }], ['timers', { retries: true }],
];

const WITHOUT_GROUP = {
    'It lists the grants of a token, which these instances do not have.': ['grants'],
    'It needs a job queue, which has no filtered groups.': ['job', 'flow'],
    'It shows no queue.': ['kv', 'namespace', 'blocks', 'system'],
};

/** Runs in the page. Gives its texts and links, without the marks of a filter and the figures that depend on the time between two looks. */
function readPage() {
    const MARKS = '.filter-mark, [aria-label="Filtered groups"]', UNCOMPARED = /\/ s$|^Gone in$|^Size$/;
    const label = (cell) => (cell.matches('dd') ? cell.previousElementSibling : cell.closest('table').querySelectorAll('th')[cell.cellIndex]);
    const isLeftOut = (element) => element.matches(MARKS) || element.hidden
        || (element.matches('.notice') && element.textContent.includes('meet this condition'))
        || (element.matches('dd, td') && UNCOMPARED.test(label(element)?.textContent));
    const read = (node) => {
        if (node.nodeType !== window.Node.ELEMENT_NODE) return node.textContent.trim() || [];
        return isLeftOut(node) ? [] : [...(node.hash ? [decodeURIComponent(node.hash)] : []), ...[...node.childNodes].flatMap(read)];
    };
    return [...document.querySelectorAll('main, dialog')].flatMap(read);
}

/** Only whole hours of an age are compared. */
const withoutTimes = (text) => text.replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g, '(time)').replace(/(\d+ h )?\d+ (s|min)\b/g, '$1(some)');

async function look(twin, [page, query, act]) {
    const { ui } = twin;
    await ui.visit(page, query);
    await ui.page.locator('main .panel').first().waitFor({ state: 'attached' });
    await until(() => ui.page.evaluate(() => !document.querySelector('.panel[aria-busy=true], .stack:empty')), 'the page is complete');
    await act?.(ui);
    const texts = await ui.page.evaluate(readPage);
    await ui.page.keyboard.press('Escape');
    return texts.map((text) => withoutTimes(normalText(text, twin.partitionNames)));
}

describe('dashboard with a filtered group', () => {
    let browser;

    before(async () => {
        for (const stage of Object.values(BUSY)) await onBoth((twin) => twin.live(stage));
        browser = await launch();
        await onBoth(async (twin) => (twin.ui = await Dashboard.open(browser, twin.instance.url)));
    });
    after(() => browser?.close());

    it('is compared on every page that can show a group', () => {
        assert.deepEqual(new Set([...views(filtered).map(([page]) => page), ...Object.values(WITHOUT_GROUP).flat()]), PAGES);
    });

    it('shows what it shows for a plain group', async (t) => {
        for (const [i, [page, query]] of views(filtered).entries()) {
            await t.test(`${page} ${query.tab ?? query.status ?? ''}`, async () => {
                const compare = async () => differences(page, ...await onBoth((twin) => look(twin, views(twin)[i])));
                assert.deepEqual(await lastingDifferences(twins, compare), []);
            });
        }
        for (const { ui } of twins) ui.assertClean();
    });

    it('marks the group in the lists, and does not call it up to date', async () => {
        const { ui } = filtered;
        await ui.visit('groups');
        assert.equal(await ui.page.locator('.filter-mark').textContent(), `filtered ${ALWAYS}`);
        await ui.visit('queue', { queue, tab: 'groups' });
        await ui.sees(ALWAYS, ui.page.locator('.filter-mark'));
        const cells = ui.page.getByRole('region', { name: 'Filtered groups' }).locator('td');
        assert.deepEqual(await cells.allTextContents(), ['g', ALWAYS, '0', '35', '35']);
    });

    it('shows only the matches as a suspect batch', async () => {
        const { ui, instance, context } = filtered, g = await FilteredGroup.start(context.queen);
        await g.push(['n0', 'y1', 'n2', 'n3', 'y4', 'n5']);
        for (let crashes = 0; crashes < 3; crashes++) await expireLeases(instance, await g.take(['y1', 'y4']));
        await ui.visit('queue', { queue: g.queue, tab: 'diagnosis' });
        await ui.sees(WHERE);
        await ui.sees('Suspect batch: 2 messages');
        await showBatch(ui);
        assert.deepEqual(await ui.dialog.getByRole('link').allTextContents(), ['y1', 'y4']);
    });
});
