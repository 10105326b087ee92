// Every server of the manual and of nginx/examples refuses a foreign host name, which a page has after DNS rebinding.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { blocksOf } from '../lib/markdown.mjs';
import { unique, useQueen } from '../lib/queen.mjs';
import { EXAMPLES, startExample, TENANT_HOST } from './lib/proxies.mjs';
import { basic, startSite } from './lib/sign_on.mjs';
import { send } from './lib/site.mjs';

// The host itself serves every name, so only the example can refuse one.
const c = useQueen({ workers: 1, env: { QUEEN_HOST_NAMES: '*', QUEEN_SQS: 'true', QUEEN_TENANCY_HEADER: 'true' } });
const FOREIGN = ['page.example', 'localhost.example', '127.0.0.1.example', 'queen.example.com.page.example'];

/** What a page of that name sends, for a visitor who is signed on. @param {string} name */
const pageOf = (name) => ({ Host: name, Origin: `http://${name}`, Cookie: 'user=alice; groups=queen-admins', ...basic('alice') });

/** @param {string} url @param {string} prefix @param {string} name */
async function createQueue(url, prefix, name) {
    if (prefix !== 'sqs') return send(url, `${prefix}/api/v1/configure`, { headers: pageOf(name), body: JSON.stringify({ queue: unique(), options: {} }) });
    const headers = { ...pageOf(name), 'X-Amz-Target': 'AmazonSQS.CreateQueue', 'Content-Type': 'application/x-amz-json-1.0' };
    return send(url, '/', { headers, body: JSON.stringify({ QueueName: unique() }) });
}

/** @param {string} url @param {string} prefix @param {string} own a name that the server admits */
async function assertChecksName(url, prefix, own) {
    for (const name of FOREIGN) assert.match(String((await createQueue(url, prefix, name)).status), /^(421|404)$/, `${prefix} ${name}`);
    assert.equal((await createQueue(url, prefix, own)).status, 200, prefix);
}

it('knows every shipped example', () => {
    assert.deepEqual(fs.readdirSync(`${checkout}/nginx/examples`), EXAMPLES.map((name) => `${name}.conf`));
});

for (const name of EXAMPLES) {
    it(`nginx/examples/${name}.conf checks the name`, async (t) => {
        const proxy = await startExample(name, [c.instance.port]);
        t.after(proxy.stop);
        await assertChecksName(proxy.url, '', name === 'balancer' ? 'localhost:6632' : TENANT_HOST.Host);
    });
}

// balancer.test.mjs compares the manual's balancer with the example.
const pages = fs.globSync(['README.md', 'docs/**/*.md'], { cwd: checkout }).filter((page) => page !== 'docs/changelog.md');
for (const page of pages) {
    for (const { text, line } of blocksOf(page).filter((block) => block.text.includes('fastcgi_pass'))) {
        it(`${page}:${line} checks the name`, async (t) => {
            const server = text.includes('server {') ? text : `server { listen 8090; ${text} }`;
            const site = await startSite(c.instance, server.replace('10.0.0.0/8', '127.0.0.1'));
            t.after(site.stop);
            for (const prefix of new Set(text.match(/(?<=\$queen_prefix )[^;]+/g) ?? ['sqs'])) await assertChecksName(site.url, prefix, '127.0.0.1:8090');
        });
    }
}
