// What a page of another site can do with a visitor's browser. Browsers mark its requests in one way on loopback and over HTTPS,
// and in another over plain HTTP. The names below stand for 127.0.0.1, but only in this browser.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, describe, it } from 'node:test';
import { example, PASSWORD, startSite } from '../deploy/lib/sign_on.mjs';
import { withNames } from '../deploy/lib/site.mjs';
import { startInstance } from '../lib/instance.mjs';
import { Queen, unique } from '../lib/queen.mjs';
import { Dashboard, launch } from './lib/browser.mjs';

const pages = http.createServer((request, response) => {
    const target = new URL(request.url, 'http://pages').searchParams.get('to');
    if (target) response.writeHead(302, { Location: target }).end();
    else response.setHeader('Content-Type', 'text/html').end('<title>A page</title>');
});
let instance, queen, site, browser, stranger, friend;

before(async () => {
    await once(pages.listen(0, '127.0.0.1'), 'listening');
    [stranger, friend] = ['stranger', 'friend'].map((name) => `http://${name}.test:${pages.address().port}`);
    instance = await startInstance({ workers: 1, env: { QUEEN_CORS_ORIGINS: friend } });
    queen = new Queen(instance);
    site = await startSite(instance, withNames(example('auth_basic'), 'queen.test'));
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

const follows = (page, url) => page.evaluate((href) => Object.assign(document.createElement('a'), { href }).click(), url);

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

        it('consumes nothing for a link that a stranger redirects', async (t) => {
            const { page } = await visit(t, `${address()}/api/v1/whoami`), queue = unique();
            const pop = `${address()}/api/v1/pop/queue/${queue}?autoAck=true`, redirect = `${stranger}/?to=${encodeURIComponent(pop)}`;
            await queen.pushItems([{ queue, payload: 1 }]);
            for (const [from, follow] of Object.entries({
                'a mail': () => page.goto(redirect),
                "the API's own site": () => follows(page, redirect),
                "the API's own site, without the stranger": () => follows(page, pop),
            })) {
                await page.goto(`${address()}/api/v1/whoami`);
                const [answer] = await Promise.all([page.waitForResponse(pop), follow()]);
                assert.equal(answer.status(), 403, from);
                await page.waitForURL(pop);
            }
            assert.equal((await queen.get(`/api/v1/resources/queues/${queue}/depth`)).json.pending, 1);
        });

        it("shows the metrics from a stranger's link", async (t) => {
            const { page } = await visit(t, stranger), metrics = `${address()}/metrics`;
            const [answer] = await Promise.all([page.waitForResponse(metrics), follows(page, metrics)]);
            assert.equal(answer.status(), 200);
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

it("refuses another origin's POST whose cookie a proxy has turned into a token", async (t) => {
    const proxy = await startSite(instance, `server {
        listen 8090;
        if ($cookie_token = "") { return 401; }
        location / { proxy_pass ${instance.url}; proxy_set_header Authorization "Bearer $cookie_token"; }
    }`);
    const page = await browser.newPage(), queue = unique(), push = `${proxy.url}/api/v1/push`;
    t.after(() => Promise.all([page.close(), proxy.stop()]));
    await page.context().addCookies([{ name: 'token', value: 'a.b.c', url: proxy.url }]);
    await page.goto(`http://127.0.0.1:${pages.address().port}`); // another port of the same host gets the cookie too
    const body = JSON.stringify({ items: [{ queue, payload: 1 }] });
    const post = ([url, text]) => void fetch(url, { method: 'POST', mode: 'no-cors', credentials: 'include', body: text });
    const [answer] = await Promise.all([page.waitForResponse(push), page.evaluate(post, [push, body])]);
    assert.equal(answer.status(), 403);
    assert.equal((await queen.get(`/api/v1/resources/queues/${queue}`)).status, 404);
});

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
