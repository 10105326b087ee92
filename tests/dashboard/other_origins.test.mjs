// What a page of another site can do with a visitor's browser. Browsers mark its requests in one way on loopback and over HTTPS,
// and in another over plain HTTP. The names below stand for 127.0.0.1, but only in this browser.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, describe, it } from 'node:test';
import { example, PASSWORD, startSite } from '../deploy/lib/sign_on.mjs';
import { startInstance } from '../lib/instance.mjs';
import { Queen, unique } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const pages = http.createServer((request, response) => response.setHeader('Content-Type', 'text/html').end('<title>A page</title>'));
let instance, queen, site, browser, stranger, friend;

before(async () => {
    await once(pages.listen(0, '127.0.0.1'), 'listening');
    [stranger, friend] = ['stranger', 'friend'].map((name) => `http://${name}.test:${pages.address().port}`);
    instance = await startInstance({ workers: 1, env: { QUEEN_CORS_ORIGINS: friend } });
    queen = new Queen(instance);
    site = await startSite(instance, example('auth_basic'));
    browser = await launch(['--host-resolver-rules=MAP *.test 127.0.0.1', '--no-proxy-server']);
});
after(async () => {
    await browser?.close();
    queen?.close();
    pages.close();
    await Promise.all([site?.stop(), instance?.stop()]);
});

/* Each runs in the page, with the address of a pop and that of an erasure. */
const ATTEMPTS = {
    'a text/plain POST': ({ erase }) => fetch(erase, { method: 'POST', mode: 'no-cors', credentials: 'include', body: '{"partition":"p"}' }),
    'a POST without a referrer': ({ erase }) => fetch(erase, { method: 'POST', mode: 'no-cors', credentials: 'include', body: '{"partition":"p"}', referrerPolicy: 'no-referrer' }),
    'an image': ({ pop }) => Object.assign(new Image(), { src: pop }),
    'an image without a referrer': ({ pop }) => Object.assign(new Image(), { referrerPolicy: 'no-referrer', src: pop }),
    'a frame': ({ pop }) => document.body.append(Object.assign(document.createElement('iframe'), { src: pop })),
    'a navigation': ({ pop }) => location.assign(pop),
};

for (const [name, address] of Object.entries({
    'the bundled nginx on loopback': () => instance.url,
    'sign-on over plain HTTP': () => `${site.url.replace('127.0.0.1', 'queen.test')}/admin`,
})) {
    describe(name, () => {
        async function visit(t, url) {
            const context = await browser.newContext({ httpCredentials: { username: 'alice', password: PASSWORD } });
            t.after(() => context.close());
            const ui = await Dashboard.open(context, `${address()}/`), page = await context.newPage();
            await page.goto(url);
            return { ui, page };
        }

        it('refuses to erase or consume for a stranger', async (t) => {
            const { page } = await visit(t, stranger), queue = unique();
            await queen.pushItems([{ queue, partition: 'p', payload: 1 }]);
            for (const [index, [attempt, act]] of Object.entries(ATTEMPTS).entries()) {
                const pop = `${address()}/api/v1/pop/queue/${queue}?autoAck=true&batch=${index + 1}`;
                const erase = `${address()}/api/v1/queues/${queue}/erase`;
                const sent = page.waitForRequest((request) => [pop, erase].includes(request.url()));
                const ended = Promise.any(['requestfinished', 'requestfailed', 'response'].map((event) => page.waitForEvent(event, (subject) => subject.url().includes(queue))));
                await page.evaluate(`void (${act})(${JSON.stringify({ pop, erase })})`);
                await Promise.all([sent, ended]);
                assert.equal((await queen.get(`/api/v1/resources/queues/${queue}/depth`)).json.pending, 1, attempt);
            }
        });

        it('opens the dashboard from a link, and lets it act', async (t) => {
            const { page } = await visit(t, stranger), queue = unique();
            await page.evaluate((href) => document.body.append(Object.assign(document.createElement('a'), { href, text: 'Queen' })), `${address()}/`);
            await page.getByRole('link').click();
            await page.locator('h1', { hasText: 'Overview' }).waitFor();
            const body = { items: [{ queue, payload: 1 }] };
            assert.equal(await page.evaluate(async (items) => (await (await import('./dashboard/core/api.js')).post('push', items))[0].status, body), 'queued');
        });
    });
}

it('serves a listed origin without a token', async (t) => {
    const page = await browser.newPage(), queue = unique();
    t.after(() => page.close());
    await page.goto(friend);
    const data = await page.evaluate(async ([api, name]) => {
        await fetch(`${api}/push`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ items: [{ queue: name, payload: 7 }] }) });
        return (await (await fetch(`${api}/pop/queue/${name}`)).json()).messages[0].data;
    }, [`${instance.url}/api/v1`, queue]);
    assert.equal(data, 7);
});
