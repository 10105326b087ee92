// The dashboard behind the manual's examples of sign-on, on a broker whose services have tokens.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { basic, example, PASSWORD, startSite } from '../deploy/lib/sign_on.mjs';
import { send } from '../deploy/lib/site.mjs';
import { startInstance } from '../lib/instance.mjs';
import { SECRET } from '../lib/tokens.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('the dashboard behind sign-on', () => {
    let instance, browser, passwords, proxy;

    async function open(t, site, options, cookies = {}) {
        const context = await browser.newContext(options);
        t.after(() => context.close());
        await context.addCookies(Object.entries(cookies).map(([name, value]) => ({ name, value, url: site.url })));
        return Dashboard.open(context, `${site.url}/admin/`);
    }
    const withPassword = (t, username) => open(t, passwords, { httpCredentials: { username, password: PASSWORD } });
    const account = async (ui) => [await ui.figure('User').innerText(), await ui.figure('Role').innerText()];

    async function offers(ui, name) {
        await ui.visit('queue', { queue: 'orders', tab: 'options' });
        assert.deepEqual(await ui.page.getByRole('alert').allInnerTexts(), []);
        return await ui.page.getByRole('button', { name }).count() > 0;
    }

    before(async () => {
        instance = await startInstance({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_ACCEPT_SIGN_ON: 'true' } });
        passwords = await startSite(instance, example('auth_basic'));
        proxy = await startSite(instance, example('auth_request'));
        await send(passwords.url, '/admin/api/v1/push', { headers: basic('alice'), body: '{"items":[{"queue":"orders","payload":1}]}' });
        browser = await launch();
    });
    after(async () => {
        await browser?.close();
        await Promise.all([passwords?.stop(), proxy?.stop(), instance?.stop()]);
    });

    it('shows the user and the role of a password, and only the actions of that role', async (t) => {
        for (const [user, role] of [['alice', 'admin'], ['bob', 'read-only']]) {
            const ui = await withPassword(t, user);
            assert.deepEqual(await account(ui), [user, role]);
            assert.equal(await offers(ui, /Delete|Edit/), role === 'admin');
            ui.assertClean();
        }
    });

    it('shows a name as text, and says when the session has ended', async (t) => {
        const user = `<b>${'carol'.repeat(20)}</b>`;
        const ui = await open(t, proxy, {}, { user, groups: 'support' });
        assert.deepEqual(await account(ui), [user, 'read-only']);
        assert.ok(await ui.page.locator('aside').evaluate((aside) => aside.scrollWidth <= aside.clientWidth), 'a long name wraps');
        await ui.page.context().clearCookies({ name: 'user' });
        await ui.visit('queues');
        await ui.sees('The web server refused the request');
        await ui.page.context().addCookies([{ name: 'user', value: 'dave', url: proxy.url }]);
        await ui.press('Sign on again');
        assert.deepEqual(await account(ui), ['dave', 'read-only']);
        ui.assertClean();
    });

    it('lets a user forget a token that is refused', async (t) => {
        const ui = await open(t, proxy, {}, { user: 'carol', groups: 'support' });
        await ui.page.evaluate(() => sessionStorage.setItem('queen-token /admin/', 'expired'));
        await ui.page.reload();
        await ui.press('Forget it');
        assert.deepEqual(await account(ui), ['carol', 'read-only']);
    });

    it('asks a user without a role for no token', async (t) => {
        const ui = await open(t, proxy, {}, { user: 'carol', groups: 'sales' });
        assert.equal(await ui.page.locator('h1').innerText(), 'No access');
        await ui.sees('QUEEN_ROLE');
    });
});
