// In Node, reads ignore a transaction, and a task calls the public methods of its client. No broker runs.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FakeJobs, Jobs } from '../../app/clients/node/index.mjs';

const tx = { query: () => assert.fail('a statement was sent') };

describe('a read ignores tx, with one warning', () => {
    const READS = {
        task: { get: ['id'], wait: ['id'], list: [], isPaused: [], counts: [], workers: [] },
        jobs: { get: ['mail', 'id'], wait: ['mail', 'id'], flow: ['key'] },
    };
    for (const [kind, reads] of Object.entries(READS)) {
        for (const [name, values] of Object.entries(reads)) {
            it(`in ${kind}.${name}`, async (t) => {
                const jobs = new FakeJobs();
                const task = jobs.define('mail');
                const owner = { jobs, task }[kind];
                await task.add(1, { id: 'id', flow: { key: 'key' } });
                const warn = t.mock.method(console, 'warn', () => {});
                const expected = await owner[name](...values);
                for (const extra of [{ tx }, tx, { tx: undefined }]) {
                    assert.deepEqual(await owner[name](...values, extra), expected);
                }
                const warning = `Queen warns: ${name} ignores tx, so it sees only what has been committed`;
                assert.deepEqual(warn.mock.calls.map((call) => call.arguments[0]), [warning, warning]);
            });
        }
    }

    it('and keeps its other arguments', async (t) => {
        t.mock.method(console, 'warn', () => {});
        const task = new FakeJobs().define('mail');
        await task.addMany([{ payload: 1 }, { payload: 2 }]);
        assert.equal((await task.list({ limit: 1, tx })).jobs.length, 1);

        const fetch = t.mock.fn(async () => Response.json({ state: 'completed' }));
        await new Jobs({ fetch }).define('mail').wait('id', { tx });
        assert.match(fetch.mock.calls[0].arguments[0], /wait=true&timeout=\d/);
    });
});

describe("a task calls its client's method", () => {
    const fetch = () => assert.fail('a request was made');
    const CALLS = {
        get: ['id'],
        wait: ['id', 5],
        move: ['id', { delaySeconds: 5 }],
        cancel: ['id'],
        retry: ['id'],
        unschedule: ['key'],
    };
    for (const [name, values] of Object.entries(CALLS)) {
        it(`${name}, in a subclass and in a mock of the instance or the prototype`, async (t) => {
            const method = t.mock.fn(async () => null);
            class Subclass extends Jobs {}
            Subclass.prototype[name] = method;
            await new Subclass({ fetch }).define('mail')[name](...values);
            for (const ownerOf of [(jobs) => jobs, () => Jobs.prototype]) {
                const jobs = new Jobs({ fetch });
                const task = jobs.define('mail');
                t.mock.method(ownerOf(jobs), name, method);
                await task[name](...values);
            }
            assert.deepEqual(method.mock.calls.map((call) => call.arguments), Array(3).fill(['mail', ...values]));
        });
    }

    it('and get still works without its object', async () => {
        const jobs = new FakeJobs();
        const { get } = jobs;
        assert.equal((await get('mail', await jobs.add('mail', 7))).data, 7);
    });
});
