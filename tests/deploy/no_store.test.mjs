// No answer of the API may be cached, whether a worker or nginx writes it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, signal, startInstance } from '../lib/instance.mjs';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { curl } from './lib/setup.mjs';

/* Resolves to the answer with its head. */
async function assertNoStore(status, url, ...options) {
    const answer = await curl(url, '-i', ...options);
    assert.equal(answer.status, status, answer.text);
    assert.match(answer.text, /^Cache-Control: no-store\r$/m);
    assert.doesNotMatch(answer.text, /^Expires:|^Cache-Control:.*max-age/m);
    return answer.text;
}

async function assertApiNoStore(url) {
    await assertNoStore(201, `${url}/api/v1/push`, '-d', '{"items":[{"queue":"q","payload":1}]}');
    await assertNoStore(200, `${url}/api/v1/pop/queue/q?autoAck=true&wait=true`);
    await assertNoStore(204, `${url}/api/v1/pop/queue/q`);
    await assertNoStore(400, `${url}/api/v1/push`, '-d', '{');
    await assertNoStore(404, `${url}/api/v1/resources/queues/absent`);
    await assertNoStore(405, `${url}/api/v1/push`);
    await assertNoStore(413, `${url}/api/v1/push`, '-d', 'x'.repeat(2000));
    await assertNoStore(200, `${url}/health`, '--head');
    for (const path of ['status', 'metrics', 'metrics/prometheus']) await assertNoStore(200, `${url}/${path}`);
}

describe('Cache-Control: no-store', () => {
    let instance;
    before(async () => { instance = await startInstance({ workers: 1, env: { QUEEN_MAX_BODY_BYTES: '1024' } }); });
    after(() => instance?.stop());

    /* Starts an operator's nginx that includes Queen's files after these directives. Resolves to its URL. */
    async function startSite(t, directives, edit = (text) => text) {
        const rendered = (name) => edit(fs.readFileSync(`${checkout}/nginx/${name}`, 'utf8').replace('/run/queen', instance.runDir));
        const nginx = await startOwnNginx((address) => `
            limit_req_zone $arg_limited zone=slow:1m rate=1r/m;
            ${rendered('queen-http.conf')}
            server {
                listen ${address};
                ${directives}
                location ~ ^/(api|health|status|metrics) { ${rendered('location/api.conf')} fastcgi_pass queen_workers; client_max_body_size 1024; }
                location / { return 200 shop; }
            }`);
        t.after(nginx.stop);
        return nginx.url;
    }

    it('is on the answers of the bundled nginx', async () => {
        await assertApiNoStore(instance.url);
        await assertNoStore(404, `${instance.url}/nothing`);
        await assertNoStore(405, `${instance.url}/api/v1/push`, '-X', 'TRACE');
        await assertNoStore(414, `${instance.url}/api/v1/${'x'.repeat(20000)}`);
    });

    it("overrides the expires of an operator's server, and keeps its other headers", async (t) => {
        const url = await startSite(t, 'expires 1h; add_header X-Site shop;');
        await assertApiNoStore(url);
        assert.match(await assertNoStore(200, `${url}/health`), /^X-Site: shop/m);
        assert.match((await curl(url, '-i')).text, /^Cache-Control: max-age=3600/m);
    });

    it('is on the errors for absent workers and too many requests', async (t) => {
        const url = await startSite(t, 'limit_req zone=slow; limit_req_status 429;', (text) => text.replace('worker.sock', 'absent.sock'));
        for (const status of [503, 429]) await assertNoStore(status, `${url}/health?limited=1`);
    });

    it('is on the error for a worker that does not answer', async (t) => {
        const url = await startSite(t, 'fastcgi_read_timeout 50ms;');
        const { worker } = instance.pids();
        signal(worker, 'SIGSTOP');
        t.after(() => signal(worker, 'SIGCONT'));
        assert.match(await assertNoStore(503, `${url}/health`), /"error":"timeout"/);
    });
});
