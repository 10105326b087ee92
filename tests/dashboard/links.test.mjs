// The Jobs page, and where the links of the first page, a queue's page and the pages of jobs lead.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, it } from 'node:test';
import { startInstance } from '../lib/instance.mjs';
import { ageMessages } from '../lib/internals/segments.mjs';
import { passTime } from '../lib/internals/workers.mjs';
import { hastenJobs, HOUR, jobIds, wide } from '../lib/jobs.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const GROUP = { consumerGroup: 'workers', subscriptionMode: 'all', leaseSeconds: 900 };
const MARKUP = '<b>a/b?c#d&e+%F é</b>';
const SOURCES = /^#\/(overview|queue|jobs|job)(\?|$)/;

/* Runs in the page. A link promises content if it is a finding's remedy or shows a count above zero. */
function readPage() {
    const main = document.querySelector('main'), texts = (selector) => [...main.querySelectorAll(selector)].map((element) => element.textContent);
    return {
        title: texts('h1')[0],
        alerts: texts('[role=alert]:not(:has(.badge))'), // a red finding is no failure of the page
        items: main.querySelectorAll('tbody tr, .cursor').length + texts('.notice .badge').filter((text) => text === 'no worker' || text === 'no consumer').length,
        errors: texts('.last-error .preview, [data-title=Error] .preview').length,
        links: [...main.querySelectorAll('a')].filter((a) => a.checkVisibility()).map((a) => ({
            href: a.getAttribute('href'), text: a.textContent,
            promises: a.closest('.finding') !== null || /^(\w+ )?[1-9][\d,]*\+?( \(.*)?$/.test(a.textContent),
        })),
    };
}

describe('dashboard links and the Jobs page', () => {
    let instance, browser, queen, ui;
    const card = (name) => ui.page.getByRole('region', { name, exact: true });
    const cells = (row) => row.locator('td').allInnerTexts();

    /* A job queue whose group has answered its five jobs with `status`. */
    async function failed(queue, status, options, count = 5) {
        const ids = jobIds(count);
        await queen.configure(queue, { profile: 'jobs', retryDelay: 1000 * HOUR, retryDelayMax: 1000 * HOUR, ...options });
        await queen.push(queue, ids);
        const batch = await queen.take(queue, ids, { ...GROUP, ...wide(count) });
        if (status) await batch.ack(ids.map((id) => [id, status, `${MARKUP} of order-${id} failed`]));
        return batch;
    }

    /* Follows each link of the source pages that it reaches, but only into the first job of a queue. Resolves to the links' texts. */
    async function followLinks() {
        const pages = new Map(), texts = new Set(), links = ['#/overview', '#/jobs'].map((href) => ({ href }));
        for (const { href, text, promises, from } of links) {
            const place = href.replace(/&offset=\d+|transactionId=[^&]*/g, ''), said = `"${text}" leads from ${from} to ${href}`;
            if (!pages.has(place)) {
                const [name, query] = href.slice(2).split('?');
                await ui.visit(name, query);
                pages.set(place, await ui.page.evaluate(readPage));
                if (SOURCES.test(href)) links.push(...pages.get(place).links.map((link) => ({ ...link, from: href })));
            }
            const { title, alerts, items, errors } = pages.get(place);
            assert.deepEqual([alerts, title === 'Page not found'], [[], false], said);
            if (promises) assert.ok(items > 0, `${said}, which lists nothing`);
            if (text === 'See the errors') assert.ok(errors > 0, `${said}, which shows no error`);
            texts.add(text);
        }
        return texts;
    }

    before(async () => {
        instance = await startInstance({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
        queen = new Queen(instance);
        browser = await launch();
        ui = await Dashboard.open(browser, instance.url);
    });
    afterEach(async () => {
        assert.equal(await ui.page.locator('b').count(), 0, 'text was taken for markup');
        ui.assertClean();
        for (const { name } of (await queen.get('/api/v1/resources/queues')).json.queues) await queen.delete(name);
    });
    after(async () => {
        await browser?.close();
        queen?.close();
        await instance?.stop();
    });

    const CASES = {
        'no queue': [() => {}, []],
        'no jobs': [() => queen.configure('empty', { profile: 'jobs' }), ['empty', 'Dead 0']],
        'retrying jobs': [() => failed('retrying', 'failed'), ['See the errors', 'See the retries', 'j0']],
        'dead jobs': [() => failed('dead', 'dlq'), ['See the errors', 'Replay or purge', 'Dead 5']],
        'retries that are due': [() => failed('due', 'failed').then(() => hastenJobs(queen, 'due')), ['See the errors']],
        'dropped jobs': [() => failed('dropped', 'failed', { retryLimit: 0, deadLetterQueue: false, dlqAfterMaxRetries: false }), ['See the errors']],
        'retries in an ordered queue': [async () => {
            await queen.configure('ordered', { retryMode: 'later', retryDelay: 1000 * HOUR });
            await queen.push('ordered', ['a']);
            await (await queen.take('ordered', ['a'], GROUP)).ack([['a', 'failed', 'broke']]);
        }, ['See the retries']],
        'jobs that run in the second group': [async () => {
            await failed('running', null, {}, 1);
            await (await queen.take('running', ['j0'], { ...GROUP, consumerGroup: 'audit' })).complete();
        }, ['Running 1']],
        'jobs without a worker': [async () => {
            await queen.configure('unpolled', { profile: 'jobs' });
            await queen.push('unpolled', ['a']);
            await passTime(instance, 'unpolled', HOUR);
        }, ['See its job workers', 'See the ready jobs']],
        'messages without a consumer': [async () => {
            await queen.push('unread', ['a']);
            await ageMessages(instance, 'unread', '1 hour');
        }, ['See the remedy', 'Compare the queues']],
    };
    for (const [name, [prepare, expected]] of Object.entries(CASES)) {
        it(`lead to what they promise, with ${name}`, async () => {
            await prepare();
            const texts = await followLinks();
            assert.deepEqual(expected.filter((text) => !texts.has(text)), []);
        });
    }

    it('shows errors, progress and the chart, and narrows them to a queue', async () => {
        const { leaseId } = await failed('exports', null, { encryptionEnabled: true }, 2);
        for (const [id, progress] of [['j0', 40], ['j1', MARKUP]]) await queen.post(`/api/v1/jobs/exports/${id}/progress`, { leaseId, progress });
        await failed('mail', 'dlq');
        await (await failed('done', null, {}, 3)).complete();
        await until(async () => (await queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');
        await ui.visit('jobs');
        const errors = card('Failing, by error'), running = card('Running');
        assert.deepEqual((await cells(errors.locator('tbody tr'))).slice(0, 4), [`${MARKUP} of <*> failed`, 'mail\nworkers', '0', '5']);
        assert.deepEqual(await running.locator('[data-title=Progress]').allInnerTexts(), ['40%', `"${MARKUP}"`]);
        assert.equal(await ui.page.getByText('sample').count(), 0);
        const charted = () => ui.page.evaluate(() => window.Chart.getChart(document.querySelector('canvas')).data.datasets
            .map(({ label, data }) => [label, data.reduce((sum, { y }) => sum + y, 0)]));
        assert.deepEqual(await charted(), [['Completed', 3], ['Failed', 5]]);
        await ui.type('Queue', 'done');
        await ui.sees('No job is failing');
        assert.deepEqual(await charted(), [['Completed', 3], ['Failed', 0]]);
        await ui.type('Queue', 'none');
        await ui.sees('There is no job queue named none');
    });

    it('says when the errors are a sample', async () => {
        await failed('outage', 'failed', {}, 500);
        await ui.visit('jobs');
        await ui.sees('This is a sample');
        assert.match(await card('Failing, by error').locator('[data-title=Retrying]').innerText(), /^\d{3}\+$/);
    });

    it('opens exactly the jobs that a count stands for', async () => {
        const batch = await failed('mail', null);
        await batch.ack([['j0', 'failed', `${MARKUP} 1`], ['j1', 'failed', 'no disk'], ['j2', 'failed', `${MARKUP} 2`], ['j3', 'dlq', 'no disk']]);
        await queen.pushItems([{ queue: 'mail', transactionId: 'next', payload: 1 }, { queue: 'mail', transactionId: 'later', payload: 1, delaySeconds: HOUR }]);
        await until(async () => (await queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');
        async function opened(page, link) {
            await ui.visit(page);
            await link.click();
            await ui.page.locator('.job-states').waitFor();
            return (await ui.page.locator('td[data-title=Job]').allInnerTexts()).sort().join(' ');
        }
        for (const [title, ids] of Object.entries({ Scheduled: 'later', Ready: 'next', Running: 'j4', Retrying: 'j0 j1 j2', Dead: 'j3' })) {
            assert.equal(await opened('jobs', card('Job queues').locator(`[data-title=${title}] a`)), ids);
        }
        assert.equal(await opened('overview', ui.page.getByText('See the retries')), 'j0 j1 j2');
        assert.equal(await opened('overview', ui.page.locator('[data-title^=Leases] a')), 'j4');
        await hastenJobs(queen, 'mail');
        assert.equal(await opened('jobs', ui.row(MARKUP).locator('[data-title=Retrying] a')), 'j0 j2');
        await ui.press('Cancel all');
        await ui.sees(`Only those that failed with ${MARKUP} <*>`, ui.dialog);
        await ui.press('Back', ui.dialog);
    });

    it('calls the default group so on every page, and filters by that name', async () => {
        const queue = 'plain', consumerGroup = '__QUEUE_MODE__';
        await failed(queue, 'dlq', {}, 2);
        const batch = await queen.take(queue, jobIds(2), wide(2));
        await batch.ack([['j0', 'dlq', 'broke']]);
        const { partitionId } = batch.messages[0];
        async function assertPlain(said) {
            const text = await ui.page.evaluate(() => [document.body.innerText, ...[...document.querySelectorAll('input:not([type=hidden]), a')].map((e) => e.value ?? e.href)].join());
            assert.match(text, /default group/, said);
            assert.doesNotMatch(text, /QUEUE_MODE|\(no group\)/, said);
        }
        for (const [page, tab] of [...['jobs', 'diagnosis', 'groups', 'leases'].map((name) => ['queue', name]), ['job'], ['message'], ['reason'], ['dead-letters']]) {
            await ui.visit(page, { queue, consumerGroup, tab, partitionId, transactionId: 'j0' });
            await assertPlain(`${page} ${tab}`);
        }
        await ui.type('Group', 'workers');
        await ui.row('broke').waitFor({ state: 'detached' });
        await ui.type('Group', 'default group');
        await ui.row('broke').waitFor();
        await ui.page.reload();
        await ui.press('Replay');
        await ui.dialog.waitFor();
        await assertPlain('the question before a replay');
    });
});
