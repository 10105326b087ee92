// What the grants of a token, and those of X-Queen-Scope, allow.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { before, describe, it } from 'node:test';
import { V1, assertDenied, assertRefusal, uncoveredRequests, withClaims, withToken } from '../../lib/grants.mjs';
import { checkout, run } from '../../lib/instance.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { SECRET } from '../../lib/tokens.mjs';

describe('grants', () => {
    const c = useQueen({ workers: 1, env: { JWT_SECRET: SECRET, QUEEN_SQS: 'true', QUEEN_CORS_ORIGINS: 'https://app.example.com' } });
    const granted = (...grants) => withClaims(c, { grants });
    const minted = async (...args) => withToken(c, (await c.instance.queenctl('token', ...args)).trim());
    const popPath = (queue, group, partition) =>
        `${V1}/pop/queue/${queue}${partition ? `/partition/${partition}` : ''}?consumerGroup=${group}&subscriptionMode=all`;
    const take = async (who, ...names) => {
        const [{ transactionId, partitionId, leaseId, consumerGroup }] = (await who.ok('GET', `${popPath(...names)}&batch=1`)).messages;
        return { transactionId, partitionId, leaseId, consumerGroup };
    };
    const stored = async (queue, partition) =>
        (await admin.ok('POST', `${V1}/fetch`, { entries: [{ queue, partition, offset: 0 }] })).entries[0].records.length;
    const timer = (queue, timerKey, more) => ({ op: 'schedule', queue, timerKey, delayMs: 3600000, data: 1, ...more });
    const put = (ns, key) => ({ op: 'put', ns, key, value: 1, forever: true });
    const EVERYTHING = [{ queue: '*', ops: ['produce', 'consume'] }, { kv: '*', ops: ['read', 'write'] }, { timers: '*', ops: ['read', 'write'] }];
    const scopeHeader = (...layers) => ({ 'X-Queen-Scope': JSON.stringify({ v: 1, layers }) });
    const wire = (name, ops, more) => ({ kind: 'queue', name, partition: '*', group: '*', key: '*', ops, ...more });
    let admin;

    before(async () => {
        admin = await withClaims(c, {});
    });

    it('refuses every route that grants do not cover, whatever the role', async () => {
        const callers = [await granted(...EVERYTHING), await withClaims(c, { queues: [], grants: EVERYTHING }),
            await withClaims(c, {}, scopeHeader([wire('*', ['produce', 'consume'])]))];
        for (const who of callers) {
            for (const request of uncoveredRequests()) assertDenied(await who.send(...request), /route/);
            const sqs = await c.queen.post('/', {}, { headers: { ...who === callers[2] && scopeHeader([]), 'X-Amz-Security-Token': who.token,
                'X-Amz-Target': 'AmazonSQS.ListQueues', 'Content-Type': 'application/x-amz-json-1.0' } });
            assert.match(sqs.text, /AccessDenied/);
        }
        await callers[0].ok('GET', '/health');
        assertDenied(await callers[2].send('GET', '/health'));
    });

    it('lets a webhook only consume, as its own group', async () => {
        const queue = unique();
        const hook = await minted('--role', 'read-write', '--grant', `queue=${queue},group=hook,ops=consume`);
        await admin.push({ queue }, { queue });
        const mine = await take(hook, queue, 'hook'), theirs = await take(admin, queue, 'other');
        assertDenied(await hook.push({ queue }), /produce/);
        assertDenied(await hook.send('GET', popPath(queue, 'other')), /other/);
        assertDenied(await hook.send('GET', `${V1}/pop/queue/${queue}`), /__QUEUE_MODE__/);
        assertDenied(await hook.send('POST', `${V1}/pop/queues?consumerGroup=hook`, { queues: [{ queue }, { queue, consumerGroup: 'other' }] }));
        assertDenied(await hook.send('POST', `${V1}/ack`, theirs));
        assertDenied(await hook.send('POST', `${V1}/fetch`, { entries: [{ queue, offset: 0 }] }), /all groups/);
        assert.equal((await hook.ok('POST', `${V1}/lease/${mine.leaseId}/extend`, {})).renewed, 1);
        const both = await hook.ok('POST', `${V1}/ack/batch`, { consumerGroup: 'hook', acknowledgments: [mine], next: { queue } });
        assert.equal(both.next.messages.length, 1);
    });

    it("lets a consumer set its own group's filter, and nothing else of a subscription", async () => {
        const queue = unique(), hook = await granted({ queue, group: 'hook', ops: ['consume'] }), where = 'data.k = 1';
        const set = (group, body) => hook.send('POST', `${V1}/consumer-groups/${group}/subscription`, body);
        assert.notEqual((await set('hook', { queue, where })).status, 403);
        assertDenied(await set('other', { queue, where }));
        assertDenied(await set('hook', { queue: unique(), where }));
        assertDenied(await set('hook', { queue, where, subscriptionTimestamp: '2020-01-01T00:00:00Z' }));
    });

    it("judges an ack by its partition's names, also when the registry knows the lease", async () => {
        const queue = unique();
        const who = await granted({ queue, partition: 'a', group: 'g', ops: ['consume'] }, { queue, partition: 'b', ops: ['produce'] });
        const twin = await granted({ queue, partition: 'b', group: 'g', ops: ['consume'] }, { queue, partition: 'b', ops: ['produce'] });
        await admin.push({ queue, partition: 'a' }, { queue, partition: 'b' });
        assertDenied(await who.send('GET', popPath(queue, 'g')), /all partitions/);
        const a = await take(who, queue, 'g', 'a'), b = await take(twin, queue, 'g', 'b');
        assertDenied(await who.send('POST', `${V1}/ack`, b), new RegExp(b.partitionId));
        assertDenied(await who.send('POST', `${V1}/ack/batch`, { consumerGroup: 'g', acknowledgments: [a, b], next: { queue, partition: 'a' } }));
        for (const [owner, ack] of [[who, a], [twin, b]]) {
            const [{ success, noop }] = await owner.ok('POST', `${V1}/ack`, ack);
            assert.deepEqual([success, noop], [true, false]);
        }
    });

    it('judges a job as a message of the partition Default', async () => {
        const queue = unique();
        await admin.ok('POST', `${V1}/configure`, { queue, options: { leaseScope: 'message' } });
        const worker = await granted({ queue, partition: 'Default', ops: ['produce', 'consume'] });
        const device = await granted({ queue, partition: 'd1', ops: ['produce', 'consume'] });
        await worker.push({ queue, uniqueKey: 'k' });
        assertError(await device.push({ queue, partition: 'd1', uniqueKey: 'k' }), 400, /uniqueKey applies only/);
        assertDenied(await device.push({ queue, uniqueKey: 'k' }));
        const job = await take(worker, queue, 'g', 'Default');
        assertDenied(await device.send('POST', `${V1}/ack`, job));
        assert.equal((await worker.ok('POST', `${V1}/ack`, job))[0].success, true);
    });

    it('stores nothing of a push with one foreign item', async () => {
        const queue = unique(), who = await granted({ queue, partition: 'd1/*', ops: ['produce'] }), own = { queue, partition: 'd1/a' };
        for (const more of [{}, { delaySeconds: 60 }, { expectedOffset: 0 }])
            assertDenied(await who.push(own, { queue, partition: 'd2/a', ...more }), /items\[1\]/);
        assertDenied(await who.push(own, { queue }));
        assertDenied(await who.push({ ...own, flow: { key: 'k', limit: 1 } }), /flow/);
        assert.equal((await who.push({ ...own, expectedOffset: 0 }, { ...own, partition: 'd1/b', expectedOffset: 0 })).status, 201);
        assert.equal((await who.push({ ...own, delaySeconds: 60 })).status, 201);
        assert.equal(await stored(queue, 'd1/a'), 1);
    });

    it('spools nothing of a push with one foreign item', async () => {
        const queue = unique(), who = await granted({ queue, partition: 'a', ops: ['produce'] }), own = { queue, partition: 'a' };
        const maintain = (enabled) => admin.ok('POST', `${V1}/system/maintenance`, { enabled });
        await maintain(true);
        try {
            assertDenied(await who.push(own, { queue, partition: 'b' }));
            assert.equal((await who.push({ ...own, transactionId: 'last' })).json[0].status, 'buffered');
        } finally {
            await maintain(false);
        }
        await until(async () => await stored(queue, 'a') > 0, 'the spool drains');
        assert.equal((await take(admin, queue, 'g', 'a')).transactionId, 'last');
    });

    it('stores nothing of a transaction with one foreign part', async () => {
        const queue = unique(), ns = unique();
        const who = await granted({ queue, partition: 'a', group: 'g', ops: ['consume'] }, { queue, partition: 'out*', ops: ['produce'] },
            { kv: ns, key: 'a', ops: ['write'] }, { timers: queue, key: 'a', ops: ['write'] });
        await admin.push({ queue, partition: 'a' }, { queue, partition: 'b' });
        const [a, b, other] = [await take(who, queue, 'g', 'a'), await take(admin, queue, 'g', 'b'), await take(admin, queue, 'h', 'a')];
        const push = { type: 'push', items: [{ queue, partition: 'out', payload: 1 }] };
        const link = (from, partition = 'out2') => ({ type: 'link', queue, partition, from: { ...from, offset: 0 } });
        const position = (partition, consumerGroup) => ({ queue, partition, consumerGroup, offset: 0 });
        const foreign = [
            ...[{ ...push, items: [{ queue, partition: 'a', payload: 1 }] }, { type: 'ack', ...b }, { type: 'ack', ...other },
                link({ partitionId: b.partitionId }), link({ queue, partition: 'b' }), link({ queue, partition: 'out' }),
                link({ queue, partition: 'a' }, 'b')].map((operation) => ({ operations: [push, operation] })),
            { kv: [put(ns, 'b')] }, { timers: [timer(queue, 'b')] }, { positions: [position('b', 'g')] }, { positions: [position('a', 'h')] }];
        for (const part of foreign) assertDenied(await who.send('POST', `${V1}/transaction`, { operations: [push], ...part }));
        assert.equal(await stored(queue, 'out'), 0);
        const own = { operations: [push, { type: 'ack', ...a }, link({ partitionId: a.partitionId })], kv: [put(ns, 'a')], timers: [timer(queue, 'a')] };
        assert.equal((await who.ok('POST', `${V1}/transaction`, own)).success, true);
        assert.equal((await who.ok('POST', `${V1}/transaction`, { positions: [position('a', 'g')] })).success, true);
    });

    it('confines keys', async () => {
        const ns = unique(), who = await granted({ kv: ns, key: 'a/*', ops: ['read'] }, { kv: ns, key: 'w', ops: ['write'] });
        const send = (op) => who.send('POST', `${V1}/kv`, [{ ns, ...op }]);
        for (const op of [{ op: 'get', key: 'a/1' }, { op: 'getMany', keys: ['a/1', 'a/2'] }, { op: 'getPrefix', prefix: 'a/' }, put(ns, 'w')])
            assert.equal((await send(op)).status, 200);
        for (const op of [{ op: 'get', key: 'w' }, { op: 'check', key: 'w', expect: 1 }, { op: 'getMany', keys: ['a/1', 'b'] },
            { op: 'getPrefix', prefix: 'a' }, put(ns, 'a/1'), put(unique(), 'w'), { op: 'delete', key: 'a/1' }]) assertDenied(await send(op));
        assertDenied(await who.send('GET', `${V1}/kv/${ns}/w`));
        const twice = await c.queen.post(`${V1}/kv`, `[{"op":"get","ns":"${ns}","key":"a/1","key":"w"}]`, { headers: { authorization: who.token } });
        assert.ok([400, 403].includes(twice.status), twice.text);
        assertDenied(await c.queen.post(`${V1}/kv`, `[{"op":"\\u0067et","ns":"${ns}","key":"w"}]`, { headers: { authorization: who.token } }));
    });

    it('confines timers', async () => {
        const queue = unique(), who = await granted({ timers: queue, key: 'a/*', partition: 'a', ops: ['read', 'write'] });
        const schedule = (key, partition) => who.send('POST', `${V1}/timers`, { operations: [timer(queue, key, { partition })] });
        assert.equal((await schedule('a/1', 'a')).status, 200);
        for (const names of [['b/1', 'a'], ['a/1', 'b'], ['a/1']]) assertDenied(await schedule(...names));
        assertDenied(await who.send('GET', `${V1}/timers/${queue}`), /all keys/);
        assert.equal((await who.ok('GET', `${V1}/timers/${queue}?mode=count&prefix=a/`)).count, 1);
        for (const query of ['mode=count&prefix=a', 'prefix=a/']) assertDenied(await who.send('GET', `${V1}/timers/${queue}?${query}`));
        assertDenied(await who.push({ queue, partition: 'a' }));
        const anyKey = await granted({ timers: queue, partition: 'b', ops: ['read', 'write'] });
        assertDenied(await anyKey.send('GET', `${V1}/timers/${queue}`), /all partitions/);
        for (const method of ['GET', 'DELETE']) {
            assertDenied(await who.send(method, `${V1}/timers/${queue}/b/1`));
            assertDenied(await anyKey.send(method, `${V1}/timers/${queue}/a/1`));
            assert.match((await who.send(method, `${V1}/timers/${queue}/a/1`)).text, /"found":true|cancelled/);
        }
    });

    it('lets a consumer of all groups read by offset', async () => {
        const queue = unique(), who = await granted({ queue, partition: 'Default', ops: ['consume'] });
        await who.ok('POST', `${V1}/fetch/offsets`, { entries: [{ queue, timestamp: 0 }] });
        assertDenied(await who.send('POST', `${V1}/fetch`, { entries: [{ queue, partition: 'b', offset: 0 }] }));
        assertDenied(await who.send('POST', `${V1}/partitions/changed`, { entries: [{ queue }] }), /all partitions/);
        await (await granted({ queue, ops: ['consume'] })).ok('POST', `${V1}/partitions/changed`, { entries: [{ queue }] });
    });

    it('applies the role on top, and gives the queues claim no right from the grants beside it', async () => {
        const [queue, other] = [unique(), unique()];
        assertError(await (await withClaims(c, { role: 'read-only', grants: EVERYTHING })).push({ queue }), 403, /Insufficient/);
        const who = await withClaims(c, { queues: [queue], grants: [{ queue: other, ops: ['produce'] }] });
        assert.equal((await who.push({ queue }, { queue: other })).status, 201);
        assert.deepEqual((await who.ok('GET', `${V1}/resources/queues`)).queues.map((q) => q.name), [queue]);
        assertDenied(await who.send('POST', `${V1}/configure`, { queue: other, options: {} }));
    });

    it("runs the manual's recipe for snapshots", async () => {
        const { token } = await minted('--role', 'admin', '--queue', 'ledger', '--grant', 'kv=ledger-snapshots,ops=read,write');
        const blocks = (page, kind) => [...fs.readFileSync(`${checkout}/docs/recipes/${page}.md`, 'utf8')
            .matchAll(new RegExp(`\`\`\`${kind}\n(.*?)\`\`\``, 'gs'))].map(([, text]) => text).join('');
        const script = `cd '${checkout}/docs'; export QUEEN_TOKEN=${token}; curl() { command curl -H "Authorization: Bearer $QUEEN_TOKEN" "$@"; }
            ${blocks('README', 'sh')}\nurl=${c.instance.url}\n${blocks('snapshots', 'sh')}`;
        assert.equal(await run('bash', ['-c', script]), blocks('snapshots', 'text'));
    });

    it('refuses grants that it cannot read', async () => {
        const ops = ['produce'];
        for (const grant of [{ queue: 'q' }, { queue: 'q', ops: [] }, { queue: 'q', ops: ['read'] }, { queue: 'q', kv: 'n', ops }, { queue: 'a*b', ops },
            { queue: 'q', partiton: 'p', ops }, { queue: 'q', partition: null, ops }, { queue: 'q', key: 'k', ops }, { queue: '{sub}*', ops },
            { queue: '{sub}-*', ops }, { queue: '{sub}/{sub}', ops }, { queue: 'q'.repeat(257), ops }, 'q'])
            assertError(await (await granted(grant)).push({ queue: 'q' }), 401, /grants/);
        assertError(await (await withClaims(c, { app: { grants: EVERYTHING } })).push({ queue: 'q' }), 401, /JWT_GRANTS_CLAIM/);
        await assert.rejects(minted('--role', 'admin', '--grant', 'queue=q'), /ops.*produce/);
        await assert.rejects(minted('--role', 'admin', '--grant', 'queue=q,queue=r,ops=produce'), /twice/);
    });

    it("refuses limits that stand under a provider's name for them", async () => {
        const grant = { queue: 'a', ops: ['produce'] };
        const forms = { grants: [[grant], grant, [], JSON.stringify([grant]), [JSON.stringify(grant)], 'queue=a,ops=produce'], queues: [['a'], 'a', '["a"]'] };
        for (const [claim, values] of Object.entries(forms)) {
            for (const name of [`https://queen.example.com/${claim}`, `custom:${claim}`, `extension_${claim}`, `queen-${claim.toUpperCase()}`]) {
                for (const value of values) assertError(await (await withClaims(c, { [name]: value })).push({ queue: 'q' }), 401, new RegExp(`JWT_${claim.toUpperCase()}_CLAIM`));
            }
        }
        assert.equal((await (await withClaims(c, { migrants: [grant], 'custom:grants': 'read write' })).push({ queue: unique() })).status, 201);
    });

    it('names the setting that a provider with its own claim `grants` needs', async () => {
        for (const grants of [['authorization_code'], 'read write', null, [{ resource: 'files', ops: ['read'] }]])
            assertError(await (await withClaims(c, { grants })).push({ queue: 'q' }), 401, /JWT_GRANTS_CLAIM/);
        const nested = await withClaims(c, { app: { grants: [{ resource: 'files', ops: ['read'] }] } });
        assert.equal((await nested.push({ queue: unique() })).status, 201);
    });

    it('refuses the feed and a dry run, which a queues claim allows for its own queues', async () => {
        const [queue, other] = [unique(), unique()];
        await admin.push({ queue }, { queue: other });
        const dryRun = (who, name) => who.send('POST', `${V1}/configure`, { queue: name, options: { retentionBytes: 1 }, dryRun: true });
        const feed = (who) => who.send('POST', `${V1}/feed`, { from: 'earliest', queues: [queue, `${other}*`] });
        const consumer = await granted({ queue, ops: ['produce', 'consume'] });
        for (const answer of [await dryRun(consumer, queue), await feed(consumer)]) assertDenied(answer, /route/);
        const owner = await withClaims(c, { queues: [queue], grants: [{ queue: other, ops: ['consume'] }] });
        assert.equal((await dryRun(owner, queue)).status, 200);
        assertDenied(await dryRun(owner, other));
        for (const action of ['cancel', 'move', 'run']) assertDenied(await owner.send('POST', `${V1}/jobs/${other}/j/${action}`, {}));
        await until(async () => (await feed(admin)).json.entries.length === 2, 'the feed has both messages');
        assert.deepEqual((await feed(owner)).json.entries.map((entry) => entry.queue), [queue]);
    });

    it("does not let a delayed push replace another partition's", async () => {
        const queue = unique(), item = { queue, transactionId: 'same', delaySeconds: 3600 };
        for (const partition of ['a', 'b'])
            assert.equal((await (await granted({ queue, partition, ops: ['produce'] })).push({ ...item, partition })).json[0].status, 'queued');
        assert.deepEqual((await admin.ok('GET', `${V1}/timers/${queue}`)).rows.map((row) => row.partition).sort(), ['a', 'b']);
    });

    it('recognises the repeat of a link into a queue that the token may not consume', async () => {
        const queue = unique(), target = unique();
        await admin.push({ queue, transactionId: 'paid' });
        const token = await granted({ queue, ops: ['consume'] }, { queue: target, ops: ['produce'] });
        for (const duplicate of [undefined, true]) {
            const { results } = await token.ok('POST', `${V1}/transaction`, { operations: [{ type: 'link', queue: target, from: { queue, offset: 0 } }] });
            assert.deepEqual([results[0].transactionId, results[0].duplicate], ['paid', duplicate]);
        }
    });

    it('tells whoami that X-Queen-Scope confines the request', async () => {
        const { confined, operator, seesHosts } = await (await withClaims(c, {}, scopeHeader([]))).ok('GET', `${V1}/whoami`);
        assert.deepEqual([confined, operator, seesHosts], [true, false, false]);
    });

    it('lists in whoami what every layer allows', async () => {
        const listed = async (claims, header) => (await (await withClaims(c, claims, header)).ok('GET', `${V1}/whoami`)).grants;
        const grants = [{ queue: 'shop.*', group: 'mail', ops: ['produce', 'consume'] }, { kv: 'carts', key: 'a*', ops: ['read'] }];
        assert.equal(await listed({}), undefined);
        assert.deepEqual(await listed({ grants: [...grants, { queue: 'tel', partition: '{sub}', ops: ['produce'] }] }), grants);
        assert.deepEqual(await listed({ queues: ['a'] }), [{ queue: 'a', ops: ['produce', 'consume', 'manage'] }, { timers: 'a', ops: ['read', 'write'] }]);
        assert.deepEqual(await listed({ grants }, scopeHeader([wire('=shop.eu', ['produce'], { partition: '^p' }), wire('=other', ['produce'])])),
            [{ queue: 'shop.eu', partition: 'p*', group: 'mail', ops: ['produce'] }]);
        assert.deepEqual(await listed({ grants }, scopeHeader([])), []);
    });

    it('obeys every layer of X-Queen-Scope, and the token too', async () => {
        const queue = unique();
        const header = scopeHeader([wire(`^${queue}`, ['produce'])], [wire('*', ['produce'], { partition: '=a' })]);
        const who = await withClaims(c, { queues: [queue, 'elsewhere'] }, header);
        assert.equal((await who.push({ queue, partition: 'a' })).status, 201);
        for (const item of [{ queue, partition: 'ab' }, { queue: 'elsewhere', partition: 'a' }, { queue: `${queue}2`, partition: 'a' }])
            assertDenied(await who.push(item));
        const grant = wire('*', ['produce']);
        for (const value of ['orders', { v: 2, layers: [[grant]] }, { v: 1, layers: [] }, { v: 1, layers: [[{ ...grant, key: undefined }]] },
            { v: 1, layers: [[{ ...grant, name: queue }]] }]) {
            const sender = await withClaims(c, {}, { 'X-Queen-Scope': JSON.stringify(value) });
            assertRefusal(await sender.push({ queue }), 403, 'scope_invalid');
        }
    });

    it("answers a page's preflight, and lets the page read a refusal", async () => {
        const headers = { Origin: 'https://app.example.com', ...scopeHeader([]) };
        const preflight = await c.queen.request('OPTIONS', `${V1}/push`, { headers: { ...headers, 'Access-Control-Request-Method': 'POST' } });
        assert.equal(preflight.status, 204);
        const refused = await (await withClaims(c, {}, headers)).push({ queue: 'q' });
        assertDenied(refused);
        assert.equal(refused.headers['access-control-allow-origin'], headers.Origin);
    });
});
