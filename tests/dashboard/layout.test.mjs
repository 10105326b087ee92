// With long names, nothing overprints or is cut off on any page. QUEEN_TEST_SCREENSHOTS names a folder for pictures.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { HOUR, wide } from '../lib/jobs.mjs';
import { storeBlock } from '../lib/internals/host_knowledge.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';
import { layoutFaults } from './lib/layout.mjs';
import { PAGES } from './lib/pages.mjs';

const SCREENS = [{ width: 1280, height: 800 }, { width: 360, height: 720 }];
const long = (name) => `${name}_customer_notifications_for_the_european_warehouses_and_their_suppliers`;
const [queue, jobs, reader, consumerGroup, partition, key] = ['orders', 'jobs', 'reader', 'group', 'partition', 'key'].map(long);
const CRON = '0,5,10,15,20,25,30,35,40,45,50,55 0,2,4,6,8,10,12,14,16,18,20,22 * * MON,TUE,WED,THU,FRI';
const ERROR = `${long('Error')}: no`, WORKER = randomUUID();

describe('dashboard with long names', () => {
    const c = useQueen({ workers: 1 });
    let browser, ui, partitionId;

    async function send(method, target, body) {
        const answer = await c.queen.request(method, `/api/v1/${target}`, { body: JSON.stringify(body) });
        assert.ok(answer.status < 300, `${target}: ${JSON.stringify(answer.json)}`);
    }

    async function fillOrderedQueue() {
        const ids = ['dead', 'failing', 'last'].map(long), pop = { consumerGroup, subscriptionMode: 'all', batch: 1, leaseSeconds: HOUR };
        await c.queen.configure(queue, { maxConcurrency: 5 });
        await c.queen.configure(reader, { from: [{ queue, where: `data.${key} == 1` }], partitionBy: `data.${key}` });
        await c.queen.push(queue, ids, partition);
        const dead = await c.queen.take(queue, [ids[0]], pop);
        [{ partitionId }] = dead.messages;
        await send('POST', 'traces', { partitionId, transactionId: ids[0], consumerGroup, traceNames: [key], eventType: long('event'), data: { key } });
        await dead.ack([[ids[0], 'dlq', ERROR]]);
        await c.queen.take(queue, [ids[1]], pop);
        await c.queen.pushItems([{ queue, partition, transactionId: key, payload: key, delaySeconds: HOUR }]);
        await send('PUT', `schedules/${queue}/${key}`, { cron: CRON, timezone: 'America/Argentina/Buenos_Aires', partition, payload: key });
        await send('PUT', `kv/${key.slice(0, 60)}/${key}`, { value: key, ttlSeconds: HOUR });
    }

    async function fillJobQueue() {
        const ids = ['dead', 'retrying', 'running'].map(long), pop = { consumerGroup, subscriptionMode: 'all' };
        await c.queen.configure(jobs, { profile: 'jobs', leaseTime: HOUR });
        await c.queen.push(jobs, ids);
        const batch = await c.queen.take(jobs, ids, { ...pop, ...wide(3) });
        await batch.ack([[ids[0], 'dlq', ERROR]]);
        await batch.ack([[ids[1], 'failed', ERROR]], { delaySeconds: HOUR });
        await send('POST', `workers/${WORKER}`, { kind: 'node', host: long('host'), pid: 7, concurrency: 4, running: 1, queues: [{ queue: jobs, consumerGroup }], leases: [batch.leaseId] });
        await c.queen.push(jobs, [long('ordered')], partition);
        await c.queen.pushItems(['open', 'held'].map((id) => ({ queue: jobs, transactionId: long(id), payload: key, flow: { key, concurrency: 1 } })));
        await c.queen.configure(jobs, { paused: true });
    }

    /* Each is a page, its parameters, and perhaps a button that opens a dialog. */
    const views = () => [
        ...['overview', 'queues', 'jobs', 'workers', 'groups', 'messages', 'traces', 'dead-letters', 'schedules', 'kv', 'system'].map((page) => [page, {}]),
        ['blocks', {}, 'Block a subject'],
        ...['diagnosis', 'groups', 'leases', 'partitions', 'options'].map((tab) => ['queue', { queue, tab }]),
        ['queue', { queue: jobs }], ['queue', { queue: jobs, tab: 'diagnosis' }], ['queue', { queue: reader }, 'Edit sources'],
        ['job', { queue: jobs, transactionId: long('retrying') }, 'Cancel'], ['flow', { key }], ['worker', { id: WORKER, queue: jobs }],
        ['group', { queue, consumerGroup }, 'Seek all'], ['message', { partitionId, transactionId: long('dead') }], ['search', { text: 'customer' }],
        ['trace', { name: key }], ['reason', { queue }], ['timers', { retries: true }], ['namespace', { namespace: key.slice(0, 60) }],
        ['grants', {}, 'Push a test message'],
    ];

    /* The instance has no tokens. */
    async function confine() {
        const grants = [{ queue, partition, group: consumerGroup, ops: ['produce', 'consume'] }, { kv: key.slice(0, 60), key, ops: ['read', 'write'] }];
        await ui.page.route('**/whoami', (route) => route.fulfill({ json: { role: 'admin', tenant: WORKER, confined: true, grants } }));
        await ui.page.reload();
        await ui.figure('Tenant').waitFor();
    }

    async function faultsOnScreens(name) {
        const faults = [], folder = process.env.QUEEN_TEST_SCREENSHOTS;
        for (const screen of SCREENS.reverse()) { // starts with the size that is set
            await ui.page.setViewportSize(screen);
            await ui.page.evaluate(() => new Promise((resolve) => window.requestAnimationFrame(() => window.requestAnimationFrame(resolve))));
            await ui.page.waitForFunction(() => [...document.querySelectorAll('canvas')].every((canvas) => canvas.offsetWidth <= canvas.parentElement.offsetWidth));
            faults.push(...(await ui.page.evaluate(layoutFaults)).map((fault) => `${name} at ${screen.width}: ${fault}`));
            if (folder) await ui.page.screenshot({ path: `${folder}/${name}-${screen.width}.png` });
        }
        return faults;
    }

    before(async () => {
        await fillOrderedQueue();
        await fillJobQueue();
        await storeBlock(c.instance, long('subject'), long('reason'));
        await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.system.systemUpdated, 'a measurement');
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
    });
    after(() => browser?.close());

    it('is measured on every page', () => {
        assert.deepEqual(new Set(views().map(([page]) => page)), PAGES);
    });

    it('fits a laptop and a phone', async () => {
        const faults = [];
        for (const [i, [page, query, opener]] of views().entries()) {
            if (page === 'grants') await confine();
            await ui.visit(page, query);
            if (page === 'search') await ui.sees('Finished');
            faults.push(...await faultsOnScreens(`${i}-${page}`));
            if (!opener) continue;
            await ui.press(opener);
            await ui.dialog.waitFor();
            faults.push(...await faultsOnScreens(`${i}-${page}-dialog`));
        }
        assert.deepEqual(faults, []);
        ui.assertClean();
    });
});
