// The calls of the packages for jobs, with a broker and with the fake.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startHandler } from '../e2e/ctl/worker.mjs';
import { answer, hangUp, routeOf, startRelay } from '../e2e/docs/relay.mjs';
import { unique, until, useQueen } from '../lib/queen.mjs';
import { useForms } from './libraries/forms.mjs';

const KEY = 'a/b?c#d%e é+';
const HOUR = { delaySeconds: 3600 };
const runAt = new Date(Date.now() + 86400000).toISOString();

describe('the calls of the library', { timeout: 900000 }, () => {
    const context = useQueen({ workers: 1 });

    for (const form of useForms(context)) describe(`in ${form.name}`, () => {
        for (const [where, env] of [['a broker', {}], ['the fake', { FAKE: '1' }]]) it(`add, move, debounce and schedule jobs in ${where}`, async (t) => {
            const client = form.client(t, env), { call } = client, queue = unique(KEY), get = (id) => call('get', [queue, id]);
            await call('createQueue', [queue], { retryLimit: 1, rateLimit: { messages: 100, perSeconds: 1 } });
            await call('createQueue', [queue]);
            for (const duplicate of [false, true]) assert.deepEqual(await call('addOrFind', [queue, 1], { id: 'a', uniqueKey: 'k' }), { id: 'a', duplicate });
            assert.deepEqual(await call('addMany', [queue, [{ payload: 2, uniqueKey: 'k' }, { payload: 'text', id: KEY, ...HOUR }]]),
                [{ id: 'a', duplicate: true }, { id: KEY, duplicate: false }]);
            assert.deepEqual(await call('addMany', [queue, []]), []);

            assert.deepEqual([await call('move', [queue, KEY], { runAt }), await call('move', [queue, 'a'], HOUR)], [true, false]);
            const moved = await get(KEY);
            assert.deepEqual([moved.state, moved.data, Date.parse(moved.runAt)], ['scheduled', 'text', Date.parse(runAt)]);
            assert.equal((await call('addOrFind', [queue, 3], { id: KEY, ...HOUR })).duplicate, true);
            assert.deepEqual([await call('cancel', [queue, KEY]), await call('move', [queue, KEY], HOUR), await call('retry', [queue, KEY])], [true, false, false]);

            for (const version of [null, 'last']) assert.equal(await call('debounce', [queue, 'page', version], HOUR), 'page');
            assert.equal(await call('retry', [queue, 'page']), true);
            await until(async () => (await get('page')).state === 'ready', 'the job is ready');
            assert.equal((await get('page')).data, 'last');

            await call('schedule', [queue, KEY, {}], { everySeconds: 86400 });
            await call('schedule', [queue, KEY, {}], { cron: '0 2 29 2 *', timezone: 'Europe/Berlin', overlap: 'skip' });
            for (const existed of [true, false]) assert.equal(await call('unschedule', [queue, KEY]), existed);
            assert.equal(client.err, '');
            if (env.FAKE) return;
            const { options } = (await context.queen.get(`/api/v1/resources/queues/${encodeURIComponent(queue)}`)).json;
            assert.deepEqual([options.profile, options.postponeByPush, options.retryLimit, options.rateLimit.perSeconds], ['jobs', false, 1, 1]);
        });

        it('run the jobs of the fake', async (t) => {
            const { call, starts } = form.client(t, { FAKE: '1' });
            await call('createQueue', ['q'], { retryLimit: 1 });
            await call('addInTransaction', [null, 'q', 7], { id: 'a', ...HOUR });
            await call('add', ['q', 'postponeThenFail'], { id: 'b' });
            await call('run', ['q']);
            for (let i = 0; i < 2; i++) await assert.rejects(call('run', ['q']), /no user/);
            assert.deepEqual(starts(), ['a 1 false', 'b 1 false', 'b 2 false', 'b 3 true']);
            assert.deepEqual((await call('added', ['q'])).map(({ state }) => state), ['completed', 'dead']);
            assert.deepEqual((await call('wait', ['q', 'a'])).result, { payload: 7, queue: 'q' });
            await assert.rejects(call('work', ['q']), /call run/);
        });

        it('refuse bad input, and add in a transaction only what is stored', async (t) => {
            const { call, says } = form.client(t), queue = await form.queue();
            for (const [method, ...args] of [['add', 1], ['commit', 1], ['move', 'a'], ['debounce', 'a', 1]]) {
                await assert.rejects(call(method, [queue, ...args], { delaySeconds: 'NaN' }), /delay_?seconds must be a finite/i);
                await assert.rejects(call(method, [queue, ...args], { ...HOUR, runAt }), /not both/);
            }
            await assert.rejects(call('add', [queue, 1], { runAt: form.name === 'Node' ? 'soon' : '2030-01-01' }), /run_?at must be/i);
            await assert.rejects(call('move', [queue, 'a'], {}), /is required/);
            await assert.rejects(call('addMany', [queue, [{ to: 'a' }]]), /with a payload/);
            await assert.rejects(call('work', [queue], { concurrency: 0 }), /concurrency must be a number from 1 to 1000/);
            await assert.rejects(call('work', []), /a function for each queue/);
            await call('createQueue', [queue], { retries: 1 });
            await says('retries');
            if (form.name === 'Python') return assert.rejects(call('commit', [queue, 1]), /an async connection needs/);
            const id = await call('commit', [queue, 1], { runAt });
            assert.equal(Date.parse((await until(() => call('get', [queue, id]), 'the job appears')).runAt), Date.parse(runAt));
            await call('commit', [`${queue}x`, 1]);
            await says(`the queue ${queue}x`);
        });

        if (form.name === 'async Python') return; // The rest is the same code in both forms.

        it('warn of a queue of the wrong kind, or one that they cannot check', async (t) => {
            const QUEEN_URL = await startRelay(t, context.instance.url, (request, response) => request.url.includes('queues/hidden') && answer(403, {})(response));
            const { call, says } = form.client(t, { QUEEN_URL }), locked = unique();
            for (const [method, args, options] of [['add', [1]], ['addMany', [[{ payload: 1 }]]], ['debounce', ['k', 1], HOUR], ['schedule', ['k', 1], { cron: '@yearly' }]]) {
                const queue = unique();
                await call(method, [queue, ...args], options);
                await says(`Queen warns: the queue ${queue}`);
            }
            await call('add', ['hidden', 1]);
            await says('hidden could not be checked');
            await context.queen.configure(locked, { protected: true });
            await assert.rejects(call('createQueue', [locked]), /did not become a job queue/);
        });

        it('name the default group in plain words', async (t) => {
            const queue = await form.queue();
            await context.queen.push(queue, ['a']);
            for (const options of [{}, { consumerGroup: 'a-stray' }]) await context.queen.pop(queue, options);
            const worker = form.worker(t, [queue]);
            await worker.says('is used');
            assert.match(worker.err, /the oldest, the default group, is used/);
        });

        it('keep to the oldest group beside stray ones', async (t) => {
            const { call } = form.client(t), queue = await form.queue();
            for (const consumerGroup of ['workers', 'a-stray', '__QUEUE_MODE__']) await context.queen.pop(queue, { consumerGroup });
            const cancelled = await call('add', [queue, 1]), id = await call('add', [queue, 2]);
            assert.equal(await call('cancel', [queue, cancelled]), true);
            const worker = form.worker(t, [queue]);
            await worker.says(id);
            assert.deepEqual([(await call('wait', [queue, id])).state, worker.starts().length], ['completed', 1]);
            assert.equal((await call('get', [queue, id])).consumerGroup, 'workers');
            const named = form.client(t, { GROUP: 'workers' });
            assert.equal((await named.call('get', [queue, cancelled])).state, 'cancelled');
            const other = await form.queue();
            await context.queen.pop(other, { consumerGroup: 'others' });
            await assert.rejects(named.call('cancel', [other, id]), /no_such_group/);
        });

        if (form.name === 'Node') {
            it('warn of a number that JavaScript rounds', async (t) => {
                const queue = await form.queue(), { call, says } = form.client(t);
                await call('add', [queue, { sent: 2 ** 60 }], HOUR);
                await says('"sent" of a job is a number beyond 2^53');
                await fetch(`${context.instance.url}/api/v1/push`, { method: 'POST', body: `{"items":[{"queue":"${queue}","payload":{"user":1234567890123456789}}]}` });
                await form.worker(t, [queue]).says('"user" of a job is a number beyond 2^53');
            });
        } else {
            it('reach this host without the proxy, and raise an OSError for a lost answer', async (t) => {
                const proxy = await startHandler(t), queue = await form.queue();
                const relay = await startRelay(t, context.instance.url, (request, response) => routeOf(request) === 'push' && hangUp(response));
                for (const host of ['127.0.0.1', 'localhost']) {
                    const { call } = form.client(t, { http_proxy: proxy.url, ALL_PROXY: proxy.url, QUEEN_URL: relay.replace('127.0.0.1', host) });
                    assert.equal(await call('get', [queue, 'a']), null);
                    await assert.rejects(call('add', [queue, 1]), /OSError/);
                }
                assert.equal(proxy.calls.length, 0);
            });
        }
    });
});
