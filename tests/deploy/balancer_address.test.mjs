// A host behind the balancer or the tenant router learns the caller's address, which the caller cannot choose.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startOwnNginx } from './lib/own_nginx.mjs';
import { EXAMPLES, startExample, startMockHost, TENANT_HOST } from './lib/proxies.mjs';
import { send } from './lib/site.mjs';

const CALLER = '127.0.0.2', TRUSTED_PROXY = '127.0.0.3', CHOSEN = '192.0.2.1';
const FORGED = { ...TENANT_HOST, 'X-Forwarded-For': CHOSEN, 'X-Real-IP': CHOSEN, Forwarded: `for=${CHOSEN}` };
const RULES = {
    plain: 'set_real_ip_from 127.0.0.1; real_ip_header X-Forwarded-For;',
    recursive: 'set_real_ip_from 127.0.0.0/8; real_ip_header X-Forwarded-For; real_ip_recursive on;',
    real: 'set_real_ip_from 127.0.0.1; real_ip_header X-Real-IP;',
};

for (const example of EXAMPLES) describe(example, () => {
    /* Resolves to ask(rule, localAddress), which resolves to what a host with that rule has seen. */
    async function start(t, options) {
        const locations = Object.entries(RULES).map(([name, rule]) => `location /${name} { ${rule} try_files "" @show; }`).join('\n');
        const host = await startOwnNginx((address) => `server { listen ${address}; ${locations}
            location @show { return 200 '$remote_addr $http_forwarded $http_x_own'; } }`);
        t.after(host.stop);
        const declining = await startMockHost(t, (request, response) => response.writeHead(504, { 'Queen-Declined': 'draining' }).end());
        const front = await startExample(example, [declining, new URL(host.url).port], options);
        t.after(front.stop);
        return async (rule, localAddress, headers) => (await send(front.url, `/${rule}`, { localAddress, headers: { ...FORGED, ...headers } })).text.trim();
    }

    it('replaces the headers that name an address', async (t) => {
        const ask = await start(t, { outer: 'proxy_set_header X-Forwarded-For $http_x_forwarded_for;' });
        for (const rule of Object.keys(RULES)) assert.equal(await ask(rule, CALLER), `${CALLER} for="${CALLER}"`);
    });

    it('believes only a proxy that it trusts', async (t) => {
        const ask = await start(t, { before: `set_real_ip_from ${TRUSTED_PROXY}; real_ip_header X-Forwarded-For;` });
        for (const rule of Object.keys(RULES)) {
            assert.equal(await ask(rule, CALLER), `${CALLER} for="${CALLER}"`);
            assert.equal(await ask(rule, TRUSTED_PROXY, { 'X-Forwarded-For': `${CHOSEN}, 2001:db8::1` }), '2001:db8::1 for="[2001:db8::1]"');
        }
    });

    for (const place of ['before', 'after']) it(`keeps the headers that its server block sets ${place} the include`, async (t) => {
        const own = 'proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; proxy_set_header X-Real-IP $remote_addr; proxy_set_header X-Own yes;';
        const ask = await start(t, { [place]: own });
        for (const rule of ['plain', 'real']) assert.equal(await ask(rule, CALLER), `${CALLER} for="${CALLER}" yes`);
    });
});
