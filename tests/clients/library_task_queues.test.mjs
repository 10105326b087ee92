// A task's queue is what the task says, in both packages: after a deletion, for each tenant, and after an outage.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { after, describe, it } from 'node:test';
import { useFarHost } from '../lib/far_host.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { duringOutage } from '../lib/outage.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { bearer, SECRET, sign } from '../lib/tokens.mjs';
import { Form } from '../libraries/form.mjs';
import { scratchWith } from './installed.mjs';
import { pythonWith } from './venv.mjs';

const BROKER_ENV = { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) };
const PYTHON_ENV = { PYTHONPATH: `${checkout}/app/clients/python` };
const PLAIN = { retryLimit: 20 };
const ENCRYPTED = { retryLimit: 20, encryptionEnabled: true };
const ADDS = ['add', 'delayed', 'unique', 'flow', 'many', 'shared', 'debounce'];

const python = await pythonWith('flask');
const project = scratchWith(
    'tests/libraries/producer_driver.mjs', 'tests/clients/libraries/producer_driver.py',
    'tests/libraries/task_driver.mjs', 'tests/clients/libraries/task_driver.py', 'tests/clients/libraries/test_memory.py');
fs.mkdirSync(`${project}/node_modules`);
fs.symlinkSync(`${checkout}/app/clients/node`, `${project}/node_modules/queen-jobs`);

describe("a task's queue", { concurrency: 4 }, () => {
    const c = useQueen({ workers: 1, env: BROKER_ENV });
    const far = useFarHost(c, { workers: 1, env: { ...BROKER_ENV, QUEEN_PUSH_SPOOL_AFTER_MS: '0' } });
    after(() => fs.rmSync(project, { recursive: true }));

    const formsOf = (driver) => [
        new Form(c, 'Node', project, [process.execPath, `${driver}.mjs`]),
        new Form(c, 'Python', project, [python, `${driver}.py`], PYTHON_ENV),
    ];
    const producers = [
        ...formsOf('producer_driver'),
        new Form(c, 'blocking Python', project, [python, 'producer_driver.py'], { ...PYTHON_ENV, BLOCKING: '1' }),
    ];

    async function newTenant() {
        const token = await sign({ role: 'admin', tenant: randomUUID() });
        const send = async (method, path, body) =>
            (await c.queen.request(method, `/api/v1/${path}`, { ...bearer(token), body: JSON.stringify(body) })).json;
        const optionsOf = async (queue) => (await send('GET', `resources/queues/${queue}`)).options;
        return {
            token,
            send,
            optionsOf,
            call: (producer, kinds, options, id = 'first') => producer.call(kinds, [id], { token, options }),
            async assertDefined(queue) {
                const { leaseScope, retryLimit, encryptionEnabled } = await optionsOf(queue);
                assert.deepEqual({ queue, leaseScope, retryLimit, encryptionEnabled }, { queue, leaseScope: 'message', ...ENCRYPTED });
            },
        };
    }

    it("is a job queue after a new process's add was spooled", async (t) => {
        const tenant = await newTenant();
        const queues = producers.map((_, index) => `mail-${index}`);
        await duringOutage(far, () => Promise.all(producers.map((form, index) => {
            const producer = form.client(t, { QUEEN_URL: far.instance.url });
            return tenant.call(producer, { [queues[index]]: 'add' }, PLAIN);
        })));
        for (const queue of queues) {
            await until(async () => (await tenant.send('GET', `jobs/${queue}/first`)).state === 'ready', 'the job is stored');
            assert.equal((await tenant.optionsOf(queue)).leaseScope, 'message');
        }
    });

    for (const form of producers) {
        it(`is inspected and cleared within a token's rights, in ${form.name}`, async (t) => {
            const producer = form.client(t);
            const tenant = randomUUID();
            async function call(kind, role, claims) {
                const token = await sign({ role, tenant, queues: ['mail'], ...claims });
                const [result] = await producer.call({ mail: kind }, ['first'], { token, options: ENCRYPTED });
                return result;
            }
            await call('add', 'read-write');
            for (const kind of ['counts', 'isPaused', 'workers', 'clear']) {
                await assert.rejects(call(kind, 'write-only'), /403/, kind);
                await assert.rejects(call(kind, 'read-write', { queues: ['other'] }), /403/, kind);
            }
            await assert.rejects(call('clear', 'read-only'), /403/);
            assert.equal(await call('clear', 'admin', { tenant: randomUUID() }), 0);
            assert.equal((await call('counts', 'read-only')).ready, 1);
            assert.deepEqual([await call('isPaused', 'read-only'), await call('workers', 'read-only')], [false, []]);
            assert.equal(await call('clear', 'read-write'), 1);
        });

        it(`comes back with each call after its deletion, in ${form.name}`, async (t) => {
            const producer = form.client(t);
            const tenant = await newTenant();
            const queues = [...ADDS, 'schedule', 'pause'];
            const kinds = Object.fromEntries(queues.map((kind) => [kind, kind]));
            await tenant.call(producer, kinds, ENCRYPTED);
            const remove = (queue) => until(async () => (await tenant.send('DELETE', `resources/queues/${queue}`)).deleted, 'it is deleted');
            await Promise.all(queues.map(remove));

            await tenant.call(producer, kinds, ENCRYPTED, 'second');
            for (const queue of queues) await tenant.assertDefined(queue);
            for (const queue of ADDS) assert.equal((await tenant.send('GET', `jobs/${queue}/second`)).data, 0, queue);
            assert.equal((await tenant.optionsOf('pause')).paused, true);
            assert.equal(producer.err, '');
        });

        it(`is created and checked for each tenant, in ${form.name}`, async (t) => {
            const producer = form.client(t);
            const [first, second] = [await newTenant(), await newTenant()];
            await Promise.all([
                first.send('POST', 'configure', { queue: 'named', options: { profile: 'jobs' } }),
                second.send('POST', 'configure', { queue: 'plain', options: { profile: 'jobs' } }),
            ]);
            for (const tenant of [first, second]) {
                assert.doesNotMatch(producer.err, /is not/);
                await tenant.call(producer, { mail: 'add', plain: 'add', named: 'byName' }, ENCRYPTED);
                await tenant.assertDefined('mail');
            }
            await producer.says('the task plain: it is encrypted, but its queue is not');
            await producer.until(() => /the queue named (is not a job queue|could not be checked)/.test(producer.err));
        });
    }

    for (const form of formsOf('task_driver')) {
        for (const [state, payload] of [['idle', 0], ['busy', 'hold']]) {
            it(`comes back when it is deleted under a worker that is ${state}, in ${form.name}`, async (t) => {
                const tenant = await newTenant();
                const worker = form.worker(t, { mail: ENCRYPTED, other: {} }, { concurrency: 1 }, { QUEEN_TOKEN: tenant.token });
                async function start(id) {
                    await worker.until(() => tenant.optionsOf('mail'), 'the queue exists');
                    await tenant.assertDefined('mail');
                    await tenant.send('POST', 'push', { items: [{ queue: 'mail', payload, transactionId: id }] });
                    await worker.says(`start ${id}`);
                }
                const id = randomUUID();
                await start(id);
                await tenant.send('DELETE', 'resources/queues/mail');
                form.release(id);
                await start(randomUUID());
            });
        }
    }

    it('passes test_memory.py', () => run(python, ['-m', 'unittest', 'test_memory'], { cwd: project, env: { ...process.env, ...PYTHON_ENV } }));
});
