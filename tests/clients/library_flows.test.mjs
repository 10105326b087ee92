// Flows in the packages for jobs, with a broker and with the fake.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, until, useQueen } from '../lib/queen.mjs';
import { useForms } from './libraries/forms.mjs';

describe('the flows of the library', { timeout: 900000 }, () => {
    const context = useQueen({ workers: 1 });

    for (const form of useForms(context)) describe(`in ${form.name}`, () => {
        it('run a final job last in the fake, or hold it after a failure', async (t) => {
            const { call, starts } = form.client(t, { FAKE: '1' }), run = () => call('run', ['albums', 'photos']);
            for (const [key, payload, after] of [['a', 1, 'completed'], ['b', 'permanent', 'ended'], ['c', 'permanent', 'completed']]) {
                await call('addMany', ['photos', [{ payload, id: `${key}1`, flow: { key } }]]);
                await call('addInTransaction', [null, 'albums', 1], { id: `${key}2`, flow: { key, after }, delaySeconds: 5 });
            }
            await call('add', ['albums', 1], { id: 'a3', flow: { key: 'a', after: 'completed' } });
            for (let i = 0; i < 2; i++) await assert.rejects(run(), /no user/);
            await run();
            assert.deepEqual(starts().map((line) => line.slice(0, 2)), ['a1', 'a2', 'a3', 'b1', 'b2', 'c1']);
            const { jobs, ...counts } = await call('flow', ['c'], { state: 'failed' });
            assert.deepEqual(counts, { key: 'c', held: 1, open: 0, failed: 1, nextAfter: null });
            assert.deepEqual(jobs.map((job) => [job.queue, job.transactionId, job.state, job.data]), [['photos', 'c1', 'dead', 'permanent']]);
            assert.deepEqual((await call('added', ['albums']))[2].flow, { key: 'c', after: 'completed' });
            assert.equal(await call('retry', ['albums', 'c2']), true);
            await run();
            assert.equal((await call('get', ['albums', 'c2'])).state, 'completed');
        });

        it('show a delayed final job as scheduled in the fake, until a run ends its delay', async (t) => {
            const { call } = form.client(t, { FAKE: '1' });
            const shown = async () => {
                const { scheduled, held } = await call('flow', ['k']);
                return [(await call('get', ['albums', 'last'])).state, scheduled, held];
            };
            await call('add', ['photos', 1], { flow: { key: 'k' } });
            await call('add', ['albums', 1], { id: 'last', flow: { key: 'k', after: 'ended' }, delaySeconds: 5 });
            assert.deepEqual(await shown(), ['scheduled', 1, 0]);
            await call('run', ['albums']);
            assert.deepEqual(await shown(), ['held', undefined, 1]);
            await call('move', ['albums', 'last'], { delaySeconds: 5 });
            assert.deepEqual(await shown(), ['scheduled', 1, 0]);
        });

        it('hold the replay of a final job in the fake', async (t) => {
            const { call } = form.client(t, { FAKE: '1' });
            await call('add', ['albums', 'permanent'], { id: 'last', flow: { key: 'k', after: 'ended' } });
            await assert.rejects(call('run', ['albums']), /no user/);
            await call('add', ['photos', 1], { flow: { key: 'k' } });
            await call('retry', ['albums', 'last']);
            assert.equal((await call('get', ['albums', 'last'])).state, 'held');
        });

        it('refuse a bad flow', async (t) => {
            const { call } = form.client(t), key = 'k';
            for (const [flow, error] of [[{}, /key must be/], [{ key: '..' }, /cannot be empty/], [key, /key/],
                [{ key, limit: 1 }, /unknown option limit/], [{ key, concurrency: 'NaN' }, /finite/], [{ key, after: true }, /after must be/]]) {
                await assert.rejects(call('add', ['q', 1], { flow }), error);
            }
            await assert.rejects(call('add', ['q', 1], { flow: { key }, uniqueKey: key }), /not both/);
        });

        it('run a fan-in with a failure and a moved member in a broker', async (t) => {
            const { call } = form.client(t), queue = await form.queue(), key = unique('a/b?c é+'), flow = { key, concurrency: 1, cooldownSeconds: 1 };
            await call('addMany', [queue, [{ payload: 'permanent', id: 'a', flow: { key } }, { payload: 1, id: 'b', flow, delaySeconds: 3600 }]]);
            assert.equal((await call('addOrFind', [queue, 1], { id: 'a', flow: { key } })).duplicate, true);
            await call(form.name === 'Python' ? 'add' : 'commit', [queue, 'text'], { id: 'c', flow: { key, after: 'ended' } });
            await until(async () => (await call('get', [queue, 'c']))?.state === 'held', 'the final job is held');
            assert.equal(await call('move', [queue, 'b'], { delaySeconds: 0 }), true);
            assert.deepEqual((await call('get', [queue, 'b'])).flow, { ...flow, waitsFor: 'place' });
            const page = await call('flow', [key], { state: 'held', limit: 1 }), next = await call('flow', [key], { state: 'held', after: page.nextAfter });
            assert.deepEqual([...page.jobs, ...next.jobs].map((job) => job.transactionId).sort(), ['b', 'c']);
            const worker = form.worker(t, [queue]);
            await worker.says('start c');
            assert.deepEqual([worker.starts().map((line) => line[0]), (await call('wait', [queue, 'c'])).result.payload], [['a', 'b', 'c'], 'text']);
            const { failed, jobs: [job] } = await call('flow', [key], { state: 'failed' });
            assert.deepEqual([failed, job.queue, job.transactionId, job.data], [1, queue, 'a', 'permanent']);
        });
    });
});
