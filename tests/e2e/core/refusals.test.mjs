// Requests that are refused because a wait would be too long, or because a tenant has reached a limit.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { STOP_KEY_WRITES, STOP_QUEUE_READS, STOP_SEGMENT_WRITES, STOP_WORK_LIST_READS } from '../../lib/internals/log_locks.mjs';
import { metric, refusals, tenant, times } from '../../lib/load_probe.mjs';
import { sleep, unique, until, useQueen } from '../../lib/queen.mjs';

function assertRefused(answer, code) {
    assert.deepEqual([answer.status, answer.json.code], [429, code]);
    assert.match(answer.headers['retry-after'], /^[1-5]$/);
}

describe('a wait that would be too long', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_ADMIT_WAIT_MS: '100', QUEEN_ADMIT_HOLD_MS: '50000', QUEEN_REQUEST_TIMEOUT_MS: '120000' } });
    const large = 'x'.repeat(300_000);
    const loads = {
        'writes to one key': { count: 400, lock: STOP_KEY_WRITES, send: (client, name) => client.post('kv', [{ op: 'incr', ns: name, key: 'k', delta: 1, forever: true }]),
            stored: async (client, name) => (await client.get(`kv/${name}/k`)).json.value },
        'large pushes': { count: 230, lock: STOP_SEGMENT_WRITES, send: (client, queue) => client.post('push', { items: [{ queue, payload: large }] }),
            stored: async (client, queue) => (await client.get(`resources/queues/${queue}/depth`)).json.pending },
    };

    for (const [what, { count, lock, send, stored }] of Object.entries(loads)) {
        it(`${what} are refused while nothing moves, and the rest are served`, async () => {
            const [noisy, quiet, name] = [tenant(c), tenant(c), unique()];
            const before = await refusals(c, 'producing', 'backlog');
            const release = await hold(c.instance, lock);
            const early = [];
            const flood = times(count, () => send(noisy, name).then((answer) => early.push(answer)));
            let other;
            try {
                await until(async () => early.length > 0 && await metric(c, 'admission_waiting') <= 64, 'the line is cut');
                for (const answer of early) assertRefused(answer, 'overloaded');
                other = send(quiet, name);
            } finally {
                await release();
            }
            await Promise.all(flood);
            assert.ok((await other).status < 300, 'another tenant has a line of its own');
            const served = early.filter((answer) => answer.status < 300).length;
            assert.ok(served > 0);
            assert.equal(await stored(noisy, name), served, 'a refused request changes nothing');
            await until(async () => await refusals(c, 'producing', 'backlog') === before + count - served, 'the refusals are counted, also those of nginx');
            assert.equal(await metric(c, 'admission_waiting'), 0);
        });
    }

    it('renewals and administration wait instead', async () => {
        const client = tenant(c);
        const release = await hold(c.instance, `${STOP_WORK_LIST_READS}; ${STOP_QUEUE_READS}`);
        const sent = [...times(200, () => client.post('lease/unknown/extend', {})), ...times(200, () => client.post('configure', { queue: 'q' }))];
        await until(async () => (await c.queen.counters()).admission_waiting > 100, 'they wait').then(() => sleep(300)).finally(release); // outlasts QUEEN_ADMIT_WAIT_MS
        assert.deepEqual([...new Set((await Promise.all(sent)).map((answer) => answer.status))], [200]);
    });

    it('a full queue is counted', async () => {
        const client = tenant(c);
        await client.post('ephemeral/configure', { queue: 'small', options: { maxLength: 1, policy: 'reject' } });
        assert.equal((await client.post('ephemeral/push', { queue: 'small', messages: times(2, () => ({ payload: 1 })) })).status, 429);
        assert.equal(await refusals(c, 'producing', 'queue_full'), 1);
    });
});

describe('a line of large bodies', () => {
    const PATIENT = '50000'; // no period ends, so only the size limits the line
    const c = useQueen({ workers: 1, env: { QUEEN_WORKER_MEMORY_MB: '64', QUEEN_ADMIT_WAIT_MS: PATIENT, QUEEN_ADMIT_HOLD_MS: PATIENT, QUEEN_REQUEST_TIMEOUT_MS: '120000' } });

    it('refuses at once what exceeds a quarter of the memory', async () => {
        const items = [{ queue: unique(), payload: 'x'.repeat(200_000) }];
        const release = await hold(c.instance, STOP_SEGMENT_WRITES);
        const answers = [];
        const flood = times(150, () => c.queen.pushItems(items).then((answer) => answers.push(answer)));
        try {
            await until(() => answers.length > 0, 'a refusal');
            assertRefused(answers[0], 'overloaded');
            assert.ok(await metric(c, 'admission_waiting') <= (16 << 20) / 200_000);
        } finally {
            await release();
        }
        await Promise.all(flood);
        assert.ok(answers.filter((answer) => answer.status === 201).length > 64);
    });
});

describe('the limits of a tenant', () => {
    const RATE = 20;
    const c = useQueen({ workers: 2, env: { QUEEN_TENANCY_HEADER: 'true', QUEEN_TENANT_RATE_LIMIT: `${RATE}`, QUEEN_TENANT_MAX_POLLS: '6' } });
    const poll = (client) => client.get('pop/queue/idle?wait=true&timeout=60000');
    const parked = (count) => until(async () => await metric(c, 'parked_long_polls') === count, `${count} polls are parked`);

    it('requests a second count over all workers, but not acks and not other tenants', async () => {
        const [noisy, quiet] = [tenant(c), tenant(c)];
        const started = performance.now();
        const answers = await Promise.all(times(300, () => noisy.get('kv/ns/k')));
        const allowed = RATE * (1 + (performance.now() - started) / 1000);
        const refused = answers.filter((answer) => answer.status === 429);
        assert.ok(300 - refused.length >= RATE && 300 - refused.length <= allowed, `${refused.length} refused, ${allowed} allowed`);
        for (const answer of refused) assertRefused(answer, 'rate_limited');
        assert.equal(await refusals(c, 'producing', 'tenant_rate'), refused.length);
        const exempt = [...times(100, () => noisy.post('lease/unknown/extend', {})), ...times(RATE, () => quiet.get('kv/ns/k'))];
        assert.deepEqual((await Promise.all(exempt)).filter((answer) => answer.status === 429), []);
    });

    it('long polls of all kinds count over all workers, until they end', async () => {
        const [noisy, quiet] = [tenant(c), tenant(c)];
        const fetch = () => noisy.post('fetch', { entries: [{ queue: 'idle', partition: 'Default', offset: 1 }], maxWaitMs: 30000 });
        const ephemeral = () => noisy.get('ephemeral/pop?queue=idle&wait=true&timeout=60000');
        await noisy.post('push', { items: [{ queue: 'idle', payload: 1 }] });
        await noisy.get('pop/queue/idle?autoAck=true');
        const open = [...times(4, () => poll(noisy)), fetch(), ephemeral(), poll(quiet)];
        await parked(7);
        for (const answer of await Promise.all([poll(noisy), fetch(), ephemeral()])) assertRefused(answer, 'too_many_polls');
        assert.equal(await refusals(c, 'waiting', 'tenant_polls'), 3);
        assert.equal((await noisy.get('pop/queue/idle')).status, 204);
        noisy.leave();
        await parked(1);
        open.push(...times(6, () => poll(noisy)));
        await parked(7);
        for (const client of [noisy, quiet]) client.leave();
        await Promise.all(open);
        await parked(0);
    });

    it('the polls of killed workers stop counting', async () => {
        const client = tenant(c);
        const open = times(6, () => poll(client));
        await parked(6);
        signal(c.instance.pids().worker, 'SIGKILL');
        await Promise.all(open);
        await until(async () => await metric(c, 'processes{kind="worker"}') === 2, 'new workers');
        const again = times(6, () => poll(client));
        await parked(6);
        client.leave();
        assert.deepEqual(await Promise.all(again), times(6, () => null));
    });
});
