// job.once(tx, step) in Node, with a role that may only call queen.once, and in the fake.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { Jobs } from '../../app/clients/node/index.mjs';
import { unique, useQueen } from '../lib/queen.mjs';

const WAIT_SECONDS = 120;

describe('once with steps', () => {
    let client;
    after(() => client?.end()); // Hooks run in order, and this must precede PostgreSQL's stop.
    const c = useQueen();

    before(async () => {
        const role = `"${unique('shop')}"`;
        const host = `${c.instance.runDir}/postgres`;
        client = new pg.Client({ host, user: 'queen', database: 'queen' });
        await client.connect();
        await client.query(`create role ${role};
            grant usage on schema queen to ${role};
            grant execute on function queen.once(uuid, bigint, text, text) to ${role};
            set role ${role}`);
    });

    async function transact(job, step, end = 'commit') {
        await client.query('begin');
        return job.once(client, step).finally(() => client.query(end));
    }

    const define = () => new Jobs({ url: c.instance.url }).define(unique('steps'), { retryLimit: 0 });

    /* Runs a worker until the test ends, and returns the list of its warnings about once. */
    function work(t, task, handler) {
        const warnings = [];
        const logger = { warn: (_, text) => text.includes('called once') && warnings.push(text) };
        const jobs = new Jobs({ url: c.instance.url });
        t.after(jobs.work([task.handle((_, job) => handler(job))], { logger }).stop);
        return warnings;
    }

    it('keeps a receipt for each step, also through a replay', async (t) => {
        const task = define();
        const steps = ['charge', "é'#"];
        const answers = [];
        const warnings = work(t, task, async (job) => {
            for (const step of steps) answers.push(await transact(job, step));
            assert.ok(steps.includes('ship'));
        });
        const id = await task.add(1);
        assert.equal((await task.wait(id, WAIT_SECONDS)).state, 'dead');
        steps.push('ship', undefined);
        await c.queen.post('/api/v1/dlq/replay', { queue: task.name, onlyFailedGroup: false });
        assert.equal((await task.wait(id, WAIT_SECONDS)).state, 'completed');
        assert.deepEqual(answers, [true, true, false, false, true, true]);
        assert.deepEqual(warnings, []);
    });

    for (const [step, naming] of [[undefined, 'without a step'], ['pay', 'with the step "pay"']]) {
        it(`warns of a second commit ${naming}, but not of a rollback`, async (t) => {
            const task = define();
            const warnings = work(t, task, async (job) => [
                await transact(job, step, 'rollback'),
                await transact(job, step),
                await transact(job, step),
            ]);
            const { result } = await task.wait(await task.add(1), WAIT_SECONDS);
            assert.deepEqual(result, [true, true, false]);
            assert.equal(warnings.length, 1);
            assert.match(warnings[0], new RegExp(`${task.name} .* ${naming}`));
        });
    }

    it('finds the receipts that SQL has stored in the documented form', async (t) => {
        const task = define();
        await task.add(1, { id: 'a' });
        const [message] = (await c.queen.pop(task.name)).json.messages;
        const { partitionId, offset, consumerGroup, leaseId } = message;
        for (const name of ['a', 'a#pay']) {
            const receipt = [partitionId, offset, consumerGroup, name];
            await client.query('select queen.once($1, $2, $3, $4)', receipt);
        }
        await c.queen.ack({ transactionId: 'a', partitionId, leaseId, status: 'retry' });
        work(t, task, async (job) => [await transact(job), await transact(job, 'pay')]);
        assert.deepEqual((await task.wait('a', WAIT_SECONDS)).result, [false, false]);
    });
});

describe("the fake's once", () => {
    async function run(handler) {
        const jobs = new Jobs();
        const fake = jobs.fake();
        const task = jobs.define('orders');
        await task.add(1);
        await fake.run([task.handle((_, job) => handler(job))]);
    }

    it('stays true, and warns of a repeated step', async (t) => {
        const { mock } = t.mock.method(console, 'warn', () => {});
        await run(async (job) => {
            for (const step of [undefined, 'a', 'b', 'a']) assert.ok(await job.once({}, step));
        });
        assert.equal(mock.callCount(), 1);
        assert.match(mock.calls[0].arguments[0], /orders .* the step "a"/);
    });

    it('refuses a step that is no name', async () => {
        for (const step of ['', 'a\0', 1, {}]) {
            await assert.rejects(run((job) => job.once({}, step)), /step must be/);
        }
    });
});
