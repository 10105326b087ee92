// The dashboard with authentication and tenants, served under a path prefix.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { after, afterEach, before, describe, it } from 'node:test';
import { startInstance } from '../lib/instance.mjs';
import { Queen, until } from '../lib/queen.mjs';
import { caller, populate } from '../lib/tenant_routes.mjs';
import { bearer, SECRET, sign } from '../lib/tokens.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const NORTH = randomUUID(), SOUTH = randomUUID();

async function servePrefix(instance, prefix) {
    const file = `${instance.runDir}/nginx.conf`, [master, ...oldWorkers] = instance.pids().nginx;
    fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('server_name _;', `set $queen_prefix ${prefix};`)
        .replace('set $queen_admitted $request_uri;', 'set $queen_admitted $queen_target;'));
    process.kill(master, 'SIGHUP');
    await until(() => !instance.pids().nginx.some((pid) => oldWorkers.includes(pid)), 'nginx reloads');
}

describe('dashboard access', () => {
    let instance, browser, queen, north, ui, page;
    const menu = () => page.locator('#pages a').allInnerTexts();
    const actions = () => page.locator('main button:not(.preview):visible', { hasNotText: 'Update now' }).allInnerTexts();

    async function signIn(claims, shown = claims.role) {
        if (await page.getByText('Sign out').count() > 0) await ui.press('Sign out');
        await ui.type('Token', await sign(claims));
        await ui.press('Sign in');
        await ui.sees(shown, ui.figure('Role'));
    }

    async function queues() {
        await ui.visit('queues', { sort: 'name' });
        return page.locator('td:first-child a').allInnerTexts();
    }

    /* The actions of all pages. No page may show an error. */
    async function offered() {
        const queue = 'north.orders', names = [];
        for (const [name, query] of [['overview'], ['jobs'], ['queue', { queue, tab: 'diagnosis' }], ['queue', { queue, tab: 'options' }], ['groups'], ['dead-letters'],
            ['reason', { queue }], ['timers', { queue }], ['queues'], ['schedules'], ['namespace', { namespace: 'ns' }], ['group', { queue, consumerGroup: 'g' }]]) {
            await ui.visit(name, query);
            assert.deepEqual(await page.getByRole('alert').allInnerTexts(), []);
            names.push(...await actions());
        }
        return [...new Set(names)].sort();
    }

    before(async () => {
        instance = await startInstance({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } });
        queen = new Queen(instance);
        for (const [tenant, queue] of [[NORTH, 'north.orders'], [NORTH, 'north.mail'], [SOUTH, 'south.orders']]) {
            await populate(caller(queen, bearer(await sign({ role: 'admin', tenant })).headers), { queue });
        }
        north = caller(queen, bearer(await sign({ role: 'admin', tenant: NORTH })).headers);
        await north.ok('PUT', '/api/v1/schedules/north.orders/leap-day', { cron: '0 0 29 2 *', payload: 1 });
        await servePrefix(instance, '/mq');
        browser = await launch();
        ui = await Dashboard.open(browser, `${instance.url}/mq`);
        page = ui.page;
    });
    afterEach(() => ui.assertClean());
    after(async () => {
        await browser?.close();
        queen?.close();
        await instance?.stop();
    });

    it('asks for a token and refuses one that cannot read', async () => {
        assert.equal(page.url(), `${instance.url}/mq/`);
        assert.deepEqual(await page.getByRole('alert').allInnerTexts(), []);
        await ui.type('Token', await sign({ role: 'write-only', tenant: NORTH }));
        await ui.press('Sign in');
        await ui.sees('The token was refused');
        assert.deepEqual(await menu(), []);
    });

    it("shows a reader the tenant's queues and no action that changes anything", async () => {
        await signIn({ role: 'read-only', tenant: NORTH, sub: 'support' });
        assert.deepEqual([await ui.figure('User').innerText(), await ui.figure('Tenant').innerText()], ['support', NORTH]);
        assert.deepEqual(await queues(), ['north.mail', 'north.orders']);
        assert.deepEqual(await offered(), ['Payload']);
        assert.equal(await page.getByText(/^(System|Switch tenant)$/).count(), 0);
    });

    it("offers a writer none of the admin's actions", async () => {
        await signIn({ role: 'read-write', tenant: NORTH });
        assert.deepEqual(await offered(), ['Cancel', 'Create a queue', 'Create a schedule', 'Delete', 'Edit', 'Edit limits', 'Edit options',
            'Pause', 'Payload', 'Push a test message', 'Replay', 'Replay all', 'Run', 'Seek', 'Seek all']);
    });

    it("offers a writer no change to a protected queue's options", async () => {
        const queue = 'north.mail';
        await north.ok('POST', '/mq/api/v1/configure', { queue, options: { protected: true, maxConcurrency: 1 } });
        await ui.visit('queue', { queue, tab: 'options' });
        await ui.sees('limited to 1 job');
        assert.deepEqual(await actions(), ['Push a test message']);
    });

    it('confines a token to its queues', async () => {
        await signIn({ role: 'admin', tenant: NORTH, queues: ['north.mail'] });
        assert.deepEqual(await queues(), ['north.mail']);
        assert.deepEqual(await menu(), ['Overview', 'Queues', 'Jobs', 'Job workers', 'Consumer groups', 'Messages', 'Search', 'Dead letters', 'Timers', 'Schedules']);
        await ui.visit('queue', { queue: 'north.mail', tab: 'options' });
        await ui.press('Edit options');
        await ui.type('retryLimit', '9');
        await ui.confirm('is protected', 'Override and save', 'Saved');
    });

    it('offers a token with only grants what they allow', async () => {
        const admin = caller(queen, bearer(await sign({ role: 'admin', tenant: NORTH })).headers), queue = 'north.orders';
        await admin.ok('POST', '/mq/api/v1/kv', ['ann/1', 'ann/2', 'bob/1'].map((key) => ({ op: 'put', ns: 'carts', key, value: 1, forever: true })));
        await admin.ok('POST', '/mq/api/v1/timers', [{ op: 'schedule', queue, timerKey: 'reminder', delayMs: 3_600_000, data: 1 }]);
        const grants = [{ kv: 'carts', key: 'ann/*', ops: ['read'] }, { kv: 'carts', key: 'ann/2', ops: ['write'] },
            { timers: 'north.*', ops: ['read'] }, { queue, group: 'g', ops: ['consume', 'produce'] }];
        const keys = () => page.locator('td[data-title=Key]').allInnerTexts();
        await signIn({ role: 'read-write', tenant: NORTH, grants });
        assert.deepEqual(await menu(), ['Timers', 'Key/value', 'Grants']);
        await ui.visit('queues');
        await ui.press('Show backlog');
        assert.deepEqual(await ui.dialog.getByRole('table').locator('td:first-child').first().innerText(), 'g');
        await ui.press('Close');
        await ui.press('Push a test message');
        await ui.confirm('Push a test message', 'Push', 'queued');
        await ui.press('Open timers');
        await ui.dialog.getByRole('textbox').fill(queue);
        await ui.press('Open');
        await ui.row('reminder').waitFor();
        assert.deepEqual(await ui.row('reminder').locator('a, button').allInnerTexts(), ['Payload']);
        await ui.follow('Key/value');
        await ui.press('Open keys');
        await ui.row('ann/2').waitFor();
        assert.deepEqual([await keys(), await actions()], [['ann/1', 'ann/2'], ['Edit', 'Delete']]);
        await ui.press('Edit');
        await ui.confirm('ann/2', 'Save', 'Saved');

        await signIn({ role: 'read-only', tenant: NORTH, queues: ['north.mail'], grants: [{ kv: 'carts', ops: ['read'] }] });
        assert.deepEqual((await menu()).slice(-3), ['Schedules', 'Key/value', 'Grants']);
        await ui.visit('namespace', { namespace: 'carts', prefix: 'bob/1' });
        assert.deepEqual([await keys(), await actions()], [['bob/1'], []]);
    });

    for (const [field, pattern] of [['partition', 'p1'], ['key', 'user-1:*']]) {
        it(`asks for a key if a grant of timers is narrowed by ${field}`, async () => {
            const queue = `north.by-${field}`, told = () => page.locator('main :is(.empty, [role=alert])').allInnerTexts();
            await north.ok('POST', '/mq/api/v1/timers', [{ op: 'schedule', queue, partition: 'p1', timerKey: 'user-1:a', delayMs: 3_600_000, data: 1 }]);
            await signIn({ role: 'read-only', tenant: NORTH, grants: [{ timers: queue, [field]: pattern, ops: ['read'] }] });
            await ui.visit('grants');
            await ui.press('Open timers');
            await page.getByRole('heading', { name: 'Timers' }).waitFor();
            await ui.loaded();
            assert.deepEqual(await told(), ['Enter a key that your grants cover.']);
            await ui.visit('timers', { queue, key: 'user-1:' });
            assert.deepEqual(await told(), ['No timer has exactly this key.']);
            await ui.type('Key', 'user-1:a');
            await ui.row('user-1:a').waitFor();
        });
    }

    it('asks for a queue if a grant of timers covers many', async () => {
        await signIn({ role: 'read-only', tenant: NORTH, grants: [{ timers: 'north.*', ops: ['read'] }] });
        await ui.visit('timers');
        assert.equal(await page.locator('main .empty').innerText(), 'Enter a queue whose timers your grants cover.');
    });

    it("does not call a token's own tenant unknown", async () => {
        await signIn({ role: 'admin', tenant: randomUUID() });
        await ui.loaded();
        assert.equal(await page.getByText('Unknown tenant').count(), 0);
    });

    it('lets the operator see the system and switch tenants', async () => {
        await signIn({ role: 'operator' }, 'admin');
        assert.deepEqual(await queues(), []);
        assert.ok((await menu()).includes('System'));
        await ui.press('Switch tenant');
        await ui.dialog.getByRole('textbox').fill(SOUTH);
        await ui.press('Switch');
        await ui.sees(SOUTH, ui.figure('Tenant'));
        assert.deepEqual(await queues(), ['south.orders']);
        assert.ok(!(await menu()).includes('System'));
    });

    it('names the tenant on a phone and in a dialog, and says if it is unknown', async (t) => {
        const wide = page.viewportSize(), unknown = page.getByText('Unknown tenant');
        t.after(() => page.setViewportSize(wide));
        await page.setViewportSize({ width: 390, height: 700 });
        await ui.visit('queue', { queue: 'south.orders' });
        assert.ok((await ui.figure('Tenant').boundingBox()).y < 100);
        assert.equal(await unknown.count(), 0);
        await ui.press('Delete');
        assert.match(await ui.dialog.innerText(), new RegExp(`Tenant: ${SOUTH}`));
        await ui.press('Cancel', ui.dialog);
        await ui.press('Switch tenant');
        await ui.dialog.getByRole('textbox').fill(randomUUID());
        await ui.press('Switch');
        await unknown.waitFor();
    });

    it('asks again when the token expires, and forgets it at sign-out', async () => {
        await page.evaluate((token) => sessionStorage.setItem('queen-token /mq/', token), await sign({ role: 'admin', exp: 1 }));
        await ui.visit('groups');
        await ui.sees(/refused.*expired/i);
        await signIn({ role: 'read-only', tenant: SOUTH });
        await ui.sees('Consumer groups');
        await ui.press('Sign out');
        await ui.sees('Sign in');
        assert.equal(await page.evaluate(() => Object.values({ ...localStorage, ...sessionStorage }).join('') + document.cookie), '');
    });

    it('shows jobs to a read-only user, without a way to change them', async () => {
        const tenant = randomUUID(), admin = bearer(await sign({ role: 'admin', tenant })), queue = 'mail';
        await queen.post('/mq/api/v1/configure', { queue, options: { profile: 'jobs' } }, admin);
        await queen.post('/mq/api/v1/push', { items: [{ queue, transactionId: 'welcome', payload: 1 }] }, admin);
        await signIn({ role: 'read-only', tenant });
        await ui.visit('queue', { queue, state: 'ready' });
        assert.deepEqual([await actions(), await page.getByRole('checkbox').count()], [['Find'], 0]);
        await ui.follow('welcome');
        await ui.sees('No consumer yet');
        assert.deepEqual(await actions(), []);
    });
});
