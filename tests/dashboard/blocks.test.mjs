// The page of blocks and suspensions.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, afterEach, before, describe, it } from 'node:test';
import { withClaims } from '../lib/grants.mjs';
import { useQueen } from '../lib/queen.mjs';
import { SECRET, sign } from '../lib/tokens.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

describe('the page of blocks', () => {
    const c = useQueen({ workers: 1, env: { JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } }), tenant = randomUUID();
    let browser, ui;
    const actions = () => ui.page.locator('main button:visible', { hasNotText: 'Update now' }).allInnerTexts();

    async function signIn(claims) {
        if (await ui.page.getByText('Sign out').count() > 0) await ui.press('Sign out');
        await ui.type('Token', await sign({ role: 'admin', ...claims }));
        await ui.press('Sign in');
        await ui.sees(claims.sub, ui.figure('User'));
        await ui.visit('blocks');
    }

    before(async () => {
        browser = await launch();
        ui = await Dashboard.open(browser, c.instance.url);
        await ui.visit('blocks');
    });
    after(() => browser?.close());
    afterEach(() => ui.assertClean());

    it('blocks a subject, cancels its delayed messages, and unblocks it', async () => {
        const sub = '<b>van</b>', van = await withClaims(c, { tenant, sub });
        await van.push({ queue: 'q', delaySeconds: 3600 });
        await signIn({ tenant, sub: 'alice' });
        await ui.press('Block a subject');
        await ui.dialog.locator('[name=sub]').fill(sub);
        await ui.type('Reason', 'stolen');
        await ui.press('Block', ui.dialog);
        await ui.confirm('has 1 delayed message', 'Cancel them', 'Cancelled 1 delayed message');
        assert.match(await ui.row(sub).innerText(), /by alice.*stolen/s);
        assert.equal((await van.push({ queue: 'q' })).status, 403);

        await signIn({ tenant, sub: 'reader', role: 'read-only' });
        await ui.sees(sub);
        assert.deepEqual(await actions(), []);

        await signIn({ tenant, sub: 'alice' });
        assert.deepEqual(await actions(), ['Block a subject', 'Delayed messages', 'Unblock']);
        await ui.press('Delayed messages');
        await ui.isTold('has no delayed messages');
        await ui.press('Unblock');
        await ui.confirm('work again', 'Unblock', 'Ended the block');
        await ui.sees('No subject is blocked');
        assert.equal((await van.push({ queue: 'q' })).status, 201);
    });

    it('lets an operator suspend and resume a tenant', async () => {
        const member = await withClaims(c, { tenant });
        await signIn({ role: 'operator', sub: 'ops' });
        await ui.press('Suspend a tenant');
        await ui.dialog.locator('[name=tenant]').fill(tenant);
        await ui.confirm('503', 'Suspend', `Suspended ${tenant}`);
        assert.equal((await member.push({ queue: 'q' })).status, 503);
        await ui.press('Resume', ui.row(tenant));
        await ui.confirm(tenant, 'Resume', 'Ended the suspension');
        assert.equal((await member.push({ queue: 'q' })).status, 201);
    });
});
