// Runs the two programs of the recipe on snapshots. A relay holds one writer's request while another writer acts.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { Queen, unique } from '../../lib/queen.mjs';
import { loseLastMessages } from '../../lib/internals/lost_writes.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { startExample } from './example.mjs';
import { answer, loseAnswer } from './relay.mjs';

const NODE = [process.execPath, 'account.mjs'], PYTHON = ['python3', 'account.py'];
const THREE_PAGES = 1100;

describe('the account examples', { timeout: 240000 }, () => {
    let instance, queen, token;
    const post = async (path, body) => (await queen.post(`/api/v1/${path}`, body, bearer(token))).json;
    const deposit = (partition, events) => post('push', { items: Array(events).fill({ queue: 'ledger', partition, payload: { cents: 1 } }) });
    const erase = (partition) => post('queues/ledger/erase', { partition });

    async function storedRange(partition) {
        const [{ logStartOffset, highWatermark }] = (await post('fetch', { entries: [{ queue: 'ledger', partition, last: 1 }] })).entries;
        return [logStartOffset, highWatermark];
    }

    async function accountWith(events) {
        const account = unique('a/b? #é%');
        await deposit(account, events);
        return account;
    }

    /* What the program prints. `at` maps a request, such as 'fetch 2', to what happens before the broker gets it. */
    async function run(t, program, args, at = {}) {
        const met = [];
        const fault = (route, n) => {
            if (at[`${route} ${n}`]) met.push(`${route} ${n}`);
            return at[`${route} ${n}`]?.();
        };
        const example = await startExample(t, instance, [...program, ...args], { env: { QUEEN_TOKEN: token }, fault });
        const exit = await example.ended();
        assert.deepEqual(met, Object.keys(at), example.stderr);
        return exit === 0 ? example.stdout.trimEnd() : `exit ${exit}: ${example.stderr.trimEnd()}`;
    }

    before(async () => {
        instance = await startInstance({ workers: 1, defaultPause: true, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
        queen = new Queen(instance);
        token = await sign({ sub: 'example', role: 'admin' });
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
    });

    for (const [program, rival] of [[NODE, PYTHON], [PYTHON, NODE]]) {
        describe(program[1], () => {
            /* A step for `at`, in which the other program runs and must print `expected`. */
            const rivalRuns = (t, args, expected, outputs) => async () => void outputs.push([await run(t, rival, args), expected]);
            const assertRivals = (outputs) => outputs.forEach(([found, expected]) => assert.equal(found, expected));

            it('starts without the queue, and twice books, loads several pages, saves a snapshot and truncates', async (t) => {
                await queen.request('DELETE', '/api/v1/resources/queues/ledger', bearer(token));
                const account = unique();
                assert.equal(await run(t, program, ['snapshot', account]), 'no events');
                assert.equal(await run(t, program, ['book', account, '7']), 'balance 7');
                for (const [balance, end] of [[1007, 1102], [2007, 2203]]) {
                    await deposit(account, THREE_PAGES);
                    assert.equal(await run(t, program, ['book', account, '-100'], { 'fetch 3': () => {} }), `balance ${balance}`);
                    assert.equal(await run(t, program, ['snapshot', account]), `snapshot at offset ${end}, truncated`);
                    assert.deepEqual(await storedRange(account), [end, end]);
                }
                assert.equal(await run(t, program, ['book', account, '-2008']), 'exit 1: the balance is only 2007');
            });

            it('starts again when another writer truncates between two pages', async (t) => {
                const account = await accountWith(THREE_PAGES), rivals = [];
                const at = { 'fetch 2': rivalRuns(t, ['snapshot', account], 'snapshot at offset 1100, truncated', rivals) };
                assert.equal(await run(t, program, ['book', account, '-1100'], at), 'balance 0');
                assertRivals(rivals);
                assert.deepEqual(await storedRange(account), [1100, 1101]);
            });

            it('decides again after each conflict', async (t) => {
                const account = await accountWith(10), rivals = [];
                const at = { 'push 1': () => deposit(account, 1).then(() => {}), 'push 2': rivalRuns(t, ['book', account, '-8'], 'balance 3', rivals) };
                assert.equal(await run(t, program, ['book', account, '-8'], at), 'exit 1: the balance is only 3');
                assertRivals(rivals);
            });

            it('books once if the answer is lost, although the event is truncated before the repeat', async (t) => {
                const account = await accountWith(10), rivals = [];
                const truncate = rivalRuns(t, ['snapshot', account], 'snapshot at offset 11, truncated', rivals);
                const at = { 'kv 1': () => answer(503, {}), 'push 1': () => loseAnswer, 'push 2': truncate };
                assert.equal(await run(t, program, ['book', account, '5'], at), 'balance 15');
                assertRivals(rivals);
                assert.deepEqual(await storedRange(account), [11, 11]);
            });

            it('does not replace a newer snapshot', async (t) => {
                const account = await accountWith(10), rivals = [];
                const truncate = rivalRuns(t, ['snapshot', account], 'snapshot at offset 15, truncated', rivals);
                assert.equal(await run(t, program, ['snapshot', account], { 'kv 2': () => deposit(account, 5).then(truncate) }), 'snapshot at offset 15, truncated');
                assertRivals(rivals);
            });

            it('neither truncates nor overdraws an account that was erased and has as many events again', async (t) => {
                const account = await accountWith(1);
                const replace = (cents) => async () => {
                    await erase(account);
                    await post('push', { items: [{ queue: 'ledger', partition: account, payload: { cents } }] });
                };
                assert.match(await run(t, program, ['snapshot', account], { 'queues 1': replace(100) }), /^snapshot at offset 1, not truncated: /);
                assert.equal(await run(t, program, ['book', account, '-100'], { 'push 1': replace(2) }), 'exit 1: the balance is only 2');
            });

            it('does not overdraw an account that was restored and has as many events again', async (t) => {
                const account = await accountWith(1);
                const append = (cents) => post('push', { items: [{ queue: 'ledger', partition: account, payload: { cents } }] });
                await append(1000);
                const restore = async () => {
                    await loseLastMessages(instance, account, 1);
                    await append(20);
                };
                assert.equal(await run(t, program, ['book', account, '-1000'], { 'push 1': restore }), 'exit 1: the balance is only 21');
            });

            it('gives no balance if events are deleted without a snapshot', async (t) => {
                const account = await accountWith(10);
                await post('queues/ledger/truncate', { partition: account, beforeOffset: 4 });
                assert.equal(await run(t, program, ['show', account]), 'exit 1: events are missing, and no snapshot covers them');
            });

            it('keeps the events that a group has not finished', async (t) => {
                const account = await accountWith(10);
                await queen.popPartition('ledger', account, { consumerGroup: 'audit', batch: 1 }, bearer(token));
                assert.match(await run(t, program, ['snapshot', account]), /^snapshot at offset 10, not truncated: .*audit/);
                assert.deepEqual(await storedRange(account), [0, 10]);
            });
        });
    }

    it('raised no warning about their input', () => assert.doesNotMatch(instance.log('worker'), /input ignored or adjusted/));
});
