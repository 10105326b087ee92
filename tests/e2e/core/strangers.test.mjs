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
            { 'Sec-Fetch-Site': 'none', 'Sec-Purpose': 'prefetch' },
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

    it('is served with a token', async () => {
        await assertServed({ 'Sec-Fetch-Site': 'cross-site', Origin: 'https://page.example', Authorization: 'Bearer a.b.c' });
    });

    it("is told from the API's own pages, and from programs", async () => {
        for (const headers of [
            { ...BROWSER, 'Sec-Fetch-Site': 'same-origin', Origin: 'https://behind-a-proxy.example' },
            { ...BROWSER, 'Sec-Fetch-Site': 'none' },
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
