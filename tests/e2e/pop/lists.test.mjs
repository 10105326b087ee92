// POST /api/v1/pop/queues, and next.queues of an ack. No fallback poll hides a lost wake-up.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { knowsOfPolls, useFarHost } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { STOP_CURSOR_WRITES } from '../../lib/internals/log_locks.mjs';
import { jobIds, jobQueue, wide } from '../../lib/jobs.mjs';
import { entries, popList, takeFromList } from '../../lib/lists.mjs';
import { ackNext, idsOf, orderedQueue } from '../../lib/next.mjs';
import { assertError, QUEUE_MODE, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const LONG = { wait: true, timeout: 20000 };
const NO_FALLBACK = { QUEEN_FALLBACK_POLL_MS: '60000' };
const KINDS = {
    ordered: (queen, ids) => orderedQueue(queen, ids),
    jobs: (queen, ids) => jobQueue(queen, ids),
    limited: (queen, ids) => orderedQueue(queen, ids, { maxConcurrency: 5, rateLimit: { messages: 100, perSeconds: 3600 } }),
    conflating: async (queen, ids) => {
        const queue = await orderedQueue(queen, []);
        await queen.pop(queue, { consumerGroup: 'g', conflation: true });
        if (ids.length > 0) await queen.push(queue, ids);
        return queue;
    },
};

for (const [board, env] of [['with the ready board', {}], ['without it', { QUEEN_READY_BOARD: 'false' }]]) {
    describe(`a list of queues, ${board}`, () => {
        const c = useQueen({ workers: 2, env: { ...NO_FALLBACK, ...env } });
        const G = { consumerGroup: 'g', batch: 1 };
        const oneOfEach = (ids) => Promise.all(Object.entries(KINDS).map(([kind, make]) => make(c.queen, ids(kind))));
        async function park(...starts) {
            const polls = starts.map((start) => start());
            await quiet(c.instance);
            return polls;
        }

        it('is served in its order, whatever the kinds of its queues and the ages of their messages', async () => {
            for (const parameters of [G, { ...G, ...LONG }]) {
                const queues = await oneOfEach(() => []), kinds = Object.keys(KINDS);
                for (let shift = 0; shift < kinds.length; shift++) {
                    for (const [i, queue] of queues.entries()) await c.queen.push(queue, [`${kinds[i]}${shift}`]);
                    const order = kinds.map((_, i) => (2 * kinds.length - 1 - i + shift) % kinds.length);
                    for (const i of order) {
                        const batch = await takeFromList(c.queen, order.map((k) => queues[k]), [`${kinds[i]}${shift}`], parameters);
                        assert.deepEqual([batch.json.queue, batch.consumerGroup], [queues[i], 'g']);
                        await ackNext(c.queen, batch.json);
                    }
                }
                assert.equal((await popList(c.queen, queues, { ...parameters, timeout: 0 })).status, 204);
            }
        });

        it('wakes for each of its queues, and for a nack', async () => {
            const queues = await oneOfEach(() => []);
            for (const queue of queues) {
                const [poll] = await park(() => takeFromList(c.queen, queues, ['m'], { ...G, ...LONG }));
                await c.queen.push(queue, ['m']);
                const first = await poll;
                const [again] = await park(() => takeFromList(c.queen, queues, ['m'], { ...G, ...LONG }));
                await ackNext(c.queen, first.json, undefined, { status: 'retry' });
                await ackNext(c.queen, (await again).json);
            }
        });

        it('passes a wake-up on, so that each poll gets one of the messages of a push', async () => {
            const queues = await oneOfEach(() => []);
            const polls = await park(...queues.map((_, i) => () => popList(c.queen, i % 2 ? queues : [...queues].reverse(), { ...G, ...LONG })));
            await c.queen.pushItems(queues.map((queue) => ({ queue, payload: 1 })));
            assert.deepEqual((await Promise.all(polls)).map((answer) => answer.json.queue).sort(), [...queues].sort());
        });

        it('gives a lone poll the first of two queues that one push writes to', async () => {
            const queues = [await jobQueue(c.queen, ['a']), await jobQueue(c.queen, ['b'])];
            for (const id of ['a', 'b']) await (await takeFromList(c.queen, queues, [id], { ...G, ...LONG })).complete();
            for (const list of [queues, [...queues].reverse()]) {
                const [poll] = await park(() => popList(c.queen, list, { ...G, ...LONG }));
                await c.queen.pushItems(queues.map((queue) => ({ queue, payload: 1 })));
                assert.equal((await poll).json.queue, list[0]);
                assert.equal((await popList(c.queen, list, G)).json.queue, list[1]);
            }
        });

        it('passes over a queue without room, and wakes when it has some', async () => {
            const paused = await orderedQueue(c.queen, ['p'], { paused: true }), full = await jobQueue(c.queen, ['f0', 'f1'], { maxConcurrency: 1 });
            const free = await orderedQueue(c.queen, []), queues = [paused, full, free];
            const held = await takeFromList(c.queen, queues, ['f0'], G);
            for (const [id, open] of [['free', () => c.queen.push(free, ['free'])], ['f1', () => held.complete()],
                ['p', () => c.queen.configure(paused, { paused: false })]]) {
                const [poll] = await park(() => takeFromList(c.queen, queues, [id], { ...G, ...LONG }));
                await open();
                await poll;
            }
        });

        it('wakes when a delay or a lease of one queue ends', async () => {
            const queues = [await orderedQueue(c.queen, ['late'], { delayedProcessing: 1 }), await orderedQueue(c.queen, ['leased'], { leaseTime: 1 })];
            await c.queen.take(queues[1], ['leased'], G);
            const polls = [0, 1].map(() => popList(c.queen, queues, { ...G, ...LONG, leaseSeconds: 60 }));
            assert.deepEqual((await Promise.all(polls)).flatMap((answer) => idsOf(answer.json)).sort(), ['late', 'leased']);
        });

        it('creates and subscribes to every queue at once, also behind one with work', async () => {
            for (const parameters of [{}, LONG]) {
                const busy = await jobQueue(c.queen, []), old = await orderedQueue(c.queen, ['old']), unknown = unique();
                await c.queen.pop(busy, { ...G, wait: true, timeout: 0 });
                await c.queen.push(busy, jobIds(3));
                await c.queen.take(busy, ['j0'], { ...G, ...LONG });
                await takeFromList(c.queen, [busy, old, unknown], ['j1'], { ...G, ...parameters, subscriptionMode: 'new' });
                for (const queue of [old, unknown]) {
                    await c.queen.push(queue, ['new']);
                    await c.queen.take(queue, ['new'], { ...G, subscriptionMode: 'new' });
                }
            }
        });

        it('lets an entry have its own group, lease and sizes', async () => {
            const queue = await jobQueue(c.queen, jobIds(3));
            const list = [{ queue, consumerGroup: 'a', leaseSeconds: 500, ...wide(3) }, { queue }];
            const first = await takeFromList(c.queen, list, jobIds(3), { ...G, ...LONG });
            assert.deepEqual(first.messages.map((m) => m.consumerGroup), ['a', 'a', 'a']);
            await first.ack(jobIds(3).map((id) => [id, 'failed']));
            await takeFromList(c.queen, [{ ...list[0], batchRetries: true }, list[1]], jobIds(3), G);
            assert.equal((await takeFromList(c.queen, list, ['j0'], G)).consumerGroup, 'g');
        });

        it('serves a poll without time to wait, autoAck, autopilot and a large answer', async () => {
            const queues = [await jobQueue(c.queen, []), await orderedQueue(c.queen, [])];
            for (const [i, parameters] of [{ wait: true, timeout: 0 }, { ...LONG, autoAck: true }, { ...LONG, autopilot: true }].entries()) {
                await c.queen.push(queues[1], [`m${i}`]);
                const batch = await takeFromList(c.queen, queues, [`m${i}`], { consumerGroup: 'g', ...parameters });
                assert.deepEqual([batch.leaseId === '', 'autopilot' in batch.json], [i === 1, i === 2]);
                if (batch.leaseId !== '') await batch.complete();
            }
            const payload = 'x'.repeat(5 << 20);
            await c.queen.pushItems([{ queue: queues[1], transactionId: 'large', payload }]);
            assert.ok((await takeFromList(c.queen, queues, ['large'], G)).messages[0].data === payload);
        });

        it('follows an ack, also for another group', async () => {
            const [high, low] = [await orderedQueue(c.queen, ['h0', 'h1']), await jobQueue(c.queen, ['l0'])];
            const next = { queues: entries([high, { queue: low, consumerGroup: 'other' }]), batch: 1 };
            let delivery = (await takeFromList(c.queen, next.queues, ['h0'], { ...G, ...LONG })).json;
            for (const [ids, group] of [[['h1'], 'g'], [['l0'], 'other']]) {
                const { results, next: answer } = (await ackNext(c.queen, delivery, next)).json;
                assert.deepEqual([results[0].success, idsOf(answer), answer.consumerGroup], [true, ids, group]);
                delivery = answer;
            }
            assert.equal((await ackNext(c.queen, delivery, { ...next, consumerGroup: 'g' })).json.next, null);
        });
    });
}

describe('a list of queues', () => {
    const c = useQueen({ workers: 1, env: NO_FALLBACK });
    const far = useFarHost(c, { workers: 1, env: NO_FALLBACK });

    it('is drained only when all its queues are', async () => {
        const queues = [await jobQueue(c.queen, []), await orderedQueue(c.queen, [])], poll = { ...LONG, batch: 1 };
        for (let i = 0; i < 2; i++) {
            await popList(c.queen, queues, { wait: true, timeout: 50 });
            await quiet(c.instance);
        }
        for (const queue of queues) await c.queen.push(queue, ['m']);
        assert.equal((await takeFromList(c.queen, queues, ['m'], poll)).headers['queen-drained'], undefined);
        assert.equal((await takeFromList(c.queen, queues, ['m'], poll)).headers['queen-drained'], 'true');
    });

    it('asks PostgreSQL without wait, and is woken by another host', async () => {
        const queues = [await jobQueue(c.queen, []), await orderedQueue(c.queen, ['low'])];
        await (await takeFromList(c.queen, queues, ['low'], LONG)).complete();
        await c.queen.push(queues[1], ['low2']);
        await far.queen.push(queues[0], ['high']);
        for (const id of ['high', 'low2']) await (await takeFromList(c.queen, queues, [id])).complete();
        for (const queue of queues) {
            const poll = takeFromList(c.queen, queues, ['far'], LONG);
            await quiet(c.instance);
            await knowsOfPolls(far.queen);
            await far.queen.push(queue, ['far']);
            await (await poll).complete();
        }
    });

    it('keeps its order for polls that claim at the same time', async () => {
        const queues = [await jobQueue(c.queen, ['h']), await jobQueue(c.queen, ['l'])], poll = { ...LONG, batch: 1 };
        for (const id of ['h', 'l']) await (await takeFromList(c.queen, queues, [id], poll)).complete();
        await popList(c.queen, queues, { ...poll, timeout: 50 });
        for (const queue of queues) await c.queen.push(queue, jobIds(10));
        const release = await hold(c.instance, STOP_CURSOR_WRITES);
        const polls = [0, 1, 2].map(() => popList(c.queen, queues, poll));
        await quiet(c.instance);
        await release();
        assert.deepEqual((await Promise.all(polls)).map((answer) => answer.json.queue), Array(3).fill(queues[0]));
    });

    it('in next gets what a seek through its host has made ready', async () => {
        for (const others of [[], [await orderedQueue(c.queen, [])]]) {
            const queue = await orderedQueue(c.queen, ['again']), queues = [...others, queue];
            await (await takeFromList(c.queen, queues, ['again'], LONG)).complete();
            await popList(c.queen, queues, { wait: true, timeout: 50 });
            await quiet(c.instance);
            const held = await c.queen.take(await orderedQueue(c.queen, ['held']), ['held']);
            await c.queen.post(`/api/v1/consumer-groups/${QUEUE_MODE}/queues/${queue}/seek`, { timestamp: new Date(0) });
            assert.deepEqual(idsOf((await ackNext(c.queen, held.json, { queues: entries(queues) })).json.next), ['again']);
        }
    });

    it('has up to 1,000 entries', async () => {
        const queues = jobIds(1000, unique());
        await c.queen.push(queues.at(-1), ['last']);
        await takeFromList(c.queen, queues, ['last'], LONG);
        assertError(await popList(c.queen, [...queues, 'more']), 400, /queues.*1000/);
    });

    it('names what is wrong with it, and creates nothing', async () => {
        const queue = unique(), good = { queue };
        for (const [queues, status, error] of [
            [undefined, 400, /queues/], [[], 400, /queues must have 1 to 1000 entries/], [queue, 400, /queues must be an array/],
            [[good, 'b'], 400, /queues\[1\]: must be an object with queue, found string/], [[good, {}], 400, /queues\[1\]: queue is required/],
            [[good, { queue: 'b', batch: 'many' }], 400, /queues\[1\]: batch/], [[good, { queue: 'b', partition: 'p' }], 400, /queues\[1\]: partition/],
            [[good, { queue: 'b'.repeat(513) }], 413, /queues\[1\]: queue.*512/], [[good, { queue: 'b' }, good], 400, /queues\[2\]: an earlier entry/],
        ]) assertError(await c.queen.post('/api/v1/pop/queues', { queues }), status, error);
        assertError(await popList(c.queen, [queue], { namespace: 'n' }), 400, /namespace and task cannot be combined/);
        assertError(await popList(c.queen, [queue], { consumerGroup: 'g', subscriptionFrom: 'soon' }), 400, /subscriptionFrom/);
        assertError(await popList(c.queen, [{ queue, consumerGroup: 'g' }, 'b'], { conflation: true }), 400, /conflation requires consumerGroup/);
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}`)).status, 404);
        assert.match((await popList(c.queen, [{ queue, autoAck: true }])).json.error, /autoAck/);
    });

    it('in next is refused without failing the acks, but with them beside queue', async () => {
        const queue = await jobQueue(c.queen, jobIds(3));
        const refused = (await ackNext(c.queen, (await c.queen.take(queue, ['j0'])).json, { queues: [{}] })).json;
        assert.deepEqual([refused.results[0].success, refused.next.status, refused.next.error], [true, 400, 'queues[0]: queue is required']);
        const answer = await c.queen.post('/api/v1/ack/batch', { acknowledgments: [], next: { queue, queues: [{ queue: unique() }] } });
        assert.match(answer.json.error, /next.queues cannot be combined/);
    });
});
