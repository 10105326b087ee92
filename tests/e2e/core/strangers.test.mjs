// Requests that a broker with default settings refuses by their headers: those of other sites' pages, and those that rely on a
// confinement which it does not apply. tests/dashboard/other_origins.test.mjs lets a browser send the first kind.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen();
const BROWSER = { 'User-Agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0' };

const push = (queue, headers) => c.queen.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, { headers });
const pop = (queue, headers) => c.queen.get(`/api/v1/pop/queue/${queue}?autoAck=true&batch=10&wait=false`, { headers });

async function assertServed(headers) {
    const queue = unique();
    assert.equal((await push(queue, headers)).status, 201, JSON.stringify(headers));
    assert.equal((await pop(queue, headers)).json.messages?.length, 1, JSON.stringify(headers));
}

async function assertRefused(headers, status, error) {
    const queue = unique();
    await push(queue);
    assertError(await push(queue, headers), status, error);
    assertError(await pop(queue, headers), status, error);
    assert.equal((await pop(queue)).json.messages.length, 1, 'nothing was stored or consumed');
}

describe('a page of another origin', () => {
    it('is refused by either mark, also with a password or a cookie', async () => {
        for (const headers of [
            { 'Sec-Fetch-Site': 'cross-site' },
            { 'Sec-Fetch-Site': 'same-site', Cookie: 'session=1' },
            { 'Sec-Fetch-Site': 'cross-site', Origin: c.instance.url },
            { Origin: 'https://page.example', Authorization: 'Basic YWxpY2U6c2VjcmV0' },
            { Origin: 'https://page.example', Authorization: 'Negotiate YIIF' },
            { Origin: 'null' },
            { Origin: 'http://127.0.0.1' },
            { Origin: `${c.instance.url}.page.example` },
        ]) await assertRefused(headers, 403, /another origin/);
        assert.match((await push('q', { Origin: 'null' })).json.detail, /QUEEN_CORS_ORIGINS/);
    });

    it('cannot pop by leaving out the marks', async () => {
        const queue = unique();
        await push(queue);
        for (const Referer of ['', 'http://page.example/', `http://page.example/${c.instance.url}/`]) {
            for (const target of [`pop/queue/${queue}?autoAck=true`, `pop/queue/${queue}/partition/Default`, 'pop?namespace=a', `ephemeral/pop?queue=${queue}`]) {
                assertError(await c.queen.get(`/api/v1/${target}`, { headers: { ...BROWSER, Referer } }), 403, /another origin/);
            }
        }
        assert.equal((await c.queen.get('/api/v1/resources/queues', { headers: BROWSER })).status, 200, 'no page can read that answer');
    });

    it('may link to /health', async () => {
        assert.equal((await c.queen.get('/health', { headers: { 'Sec-Fetch-Site': 'cross-site' } })).status, 200);
    });

    it("is refused with a token, which a proxy may have made from the visitor's cookie", async () => {
        for (const Authorization of ['Bearer a.b.c', 'a.b.c']) {
            for (const marks of [{ 'Sec-Fetch-Site': 'cross-site' }, { Origin: 'https://page.example' }]) await assertRefused({ ...marks, Authorization }, 403, /another origin/);
        }
    });

    it("is told from the API's own pages, and from programs", async () => {
        for (const headers of [
            { ...BROWSER, 'Sec-Fetch-Site': 'same-origin', Origin: 'https://behind-a-proxy.example' },
            { ...BROWSER, 'Sec-Fetch-Site': 'same-origin', 'Sec-Fetch-Mode': 'cors' },
            { ...BROWSER, 'Sec-Fetch-Site': 'none', 'Sec-Fetch-Mode': 'cors' }, // an extension
            { ...BROWSER, Origin: c.instance.url },
            { ...BROWSER, Referer: `${c.instance.url}/shop/` },
            { 'User-Agent': 'curl/8.14.1', 'Content-Type': 'application/x-www-form-urlencoded' },
            { 'User-Agent': 'Mozilla/5.0 (Windows NT 10.0) PowerShell/7.5.0' },
        ]) await assertServed(headers);
        const queue = unique(), body = JSON.stringify({ items: [{ queue, payload: 1 }] });
        assert.equal((await fetch(`${c.instance.url}/api/v1/push`, { method: 'POST', body })).status, 201);
        assert.equal((await (await fetch(`${c.instance.url}/api/v1/pop/queue/${queue}`)).json()).messages.length, 1);
    });
});

describe('a navigation', () => {
    const NAVIGATIONS = () => [
        ...['none', 'same-origin', 'same-site', 'cross-site'].map((site) => ({ 'Sec-Fetch-Site': site, 'Sec-Fetch-Mode': 'navigate' })),
        { 'Sec-Fetch-Site': 'none' }, // through the include files of an earlier release
        { 'Sec-Fetch-Site': 'none', 'Sec-Purpose': 'prefetch' },
        { 'Sec-Fetch-Site': 'same-origin', 'Sec-Fetch-Mode': 'cors', 'Sec-Purpose': 'prefetch' },
        { 'Upgrade-Insecure-Requests': '1', Origin: c.instance.url },
    ].map((headers) => ({ ...BROWSER, ...headers }));

    it('changes nothing, wherever it began', async () => {
        for (const headers of NAVIGATIONS()) await assertRefused(headers, 403, /a link, a form or an image/);
    });

    it("does not pop from a link or an image on the API's own site", async () => {
        const queue = unique();
        await push(queue);
        for (const headers of [{ 'Upgrade-Insecure-Requests': '1', Referer: `${c.instance.url}/` }, { 'Sec-Fetch-Site': 'same-origin', 'Sec-Fetch-Mode': 'no-cors' }]) {
            assertError(await pop(queue, { ...BROWSER, ...headers }), 403, /a link, a form or an image/);
        }
        assert.equal((await pop(queue)).json.messages.length, 1);
    });

    it('is served if it only reads, unlike a request of a foreign page', async () => {
        for (const target of ['/metrics/prometheus', '/api/v1/resources/queues']) {
            for (const headers of NAVIGATIONS()) assert.equal((await c.queen.get(target, { headers })).status, 200, JSON.stringify(headers));
            assertError(await c.queen.get(target, { headers: { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'no-cors' } }), 403, /another origin/);
        }
    });
});

describe('an origin', () => {
    const listed = useQueen({ workers: 1, env: { QUEEN_CORS_ORIGINS: 'HTTPS://App.Example:443, http://b.example:80/ http://c.example:8080 https://d.example/path Capacitor://localhost' } });

    it("is the API's own however Host spells it", async () => {
        for (const [Host, Origin] of [['mq:80', 'http://mq'], ['mq:443', 'https://mq'], ['MQ', 'https://mq'], ['mq:81', 'http://mq:81'], ['[::1]:80', 'http://[::1]']]) {
            await assertServed({ ...BROWSER, Host, Origin });
        }
        const queue = unique();
        await push(queue);
        assert.equal((await pop(queue, { ...BROWSER, Host: 'mq:80', Referer: 'http://mq/shop/?a=b' })).status, 200);
    });

    it('is foreign with another port or host', async () => {
        for (const [Host, Origin] of [['mq:80', 'https://mq'], ['mq:443', 'http://mq'], ['mq', 'http://mq:81'], ['mq:81', 'http://mq'], ['mq', 'http://mq@page.example'], ['mq', `http://${'m'.repeat(400)}`]]) {
            await assertRefused({ Host, Origin }, 403, /another origin/);
        }
    });

    it('is listed however the setting spells it', async () => {
        const body = { items: [{ queue: unique(), payload: 1 }] };
        const answers = async (Origin) => [
            await listed.queen.request('OPTIONS', '/api/v1/push', { headers: { Origin, 'Access-Control-Request-Method': 'POST' } }),
            await listed.queen.post('/api/v1/push', body, { headers: { Origin } }),
        ].flatMap(({ status, headers }) => [status, headers['access-control-allow-origin']]);
        for (const origin of ['https://app.example', 'http://b.example', 'http://c.example:8080', 'capacitor://localhost']) {
            assert.deepEqual(await answers(origin), [204, origin, 201, origin]);
        }
        for (const origin of ['http://app.example', 'http://app.example:443', 'https://b.example', 'http://c.example', 'https://d.example', 'ionic://localhost', 'null']) {
            assert.deepEqual(await answers(origin), [403, undefined, 403, undefined], origin);
        }
    });
});

describe('a header that promises a confinement', () => {
    it('is refused if it names a tenant while tenants are off', async () => {
        await assertRefused({ 'X-Queen-Tenant': randomUUID() }, 403, /tenants are off.*JWT_TENANT_CLAIM or QUEEN_TENANCY_HEADER/);
        await assertRefused({ 'X-Queen-Tenant': 'acme' }, 400, /must be a UUID/);
        await assertServed({ 'X-Queen-Tenant': '00000000-0000-0000-0000-000000000001' });
    });

    it('is refused if it is a scope that cannot be read', async () => {
        await assertRefused({ 'X-Queen-Scope': '{"v":1,"layers":[]}' }, 403, /X-Queen-Scope cannot be read/);
    });
});
