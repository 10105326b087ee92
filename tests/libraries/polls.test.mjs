// How many polls the Node worker keeps open, and for how many slots.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { QueenError } from '../../app/clients/node/errors.mjs';
import { LocalQueue } from '../../app/clients/node/worker/local_queue.mjs';
import { Polls } from '../../app/clients/node/worker/polls.mjs';
import { changes } from '../../app/clients/node/worker/process_state.mjs';

/** Polls for twelve slots, after an answer from each of the `delivering` queues. */
async function pollsAfter(t, delivering, heartbeat = { isAccepted: true, workerId: 'w' }) {
    const rig = { now: 0, open: [], warnings: [], isStopping: false };
    t.mock.method(performance, 'now', () => rig.now);
    const sources = [...'abcdef'].map((queue) => ({ queue, priority: 0, limit: 12, isReady: true }));
    const request = (_method, path, { queues }) => new Promise((resolve, reject) => {
        rig.open.push({ text: `${queues[0].batch} slots, ${path.split('=').at(-1)} ms`, resolve, reject });
    });
    new Polls({
        broker: { request, pause() {}, warn: (text) => rig.warnings.push(text) },
        heartbeat,
        localQueue: new LocalQueue(sources, 12),
        concurrency: 12,
        queueCount: sources.length,
        isStopping: () => rig.isStopping,
        onAnswer() {},
        onFailure() {},
    }).run();
    t.after(() => {
        rig.isStopping = true;
        changes.notify();
    });
    for (const queue of delivering) {
        rig.open.shift().resolve({ messages: [{ queue }] });
        await nextTurn();
    }
    return rig;
}

const openPolls = (rig) => rig.open.map(({ text }) => text);

it('keeps one long poll while one queue delivers', async (t) => {
    assert.deepEqual(openPolls(await pollsAfter(t, 'aaaaaa')), ['12 slots, 30000 ms']);
});

it('follows its probe with the long poll, also if the first heartbeat is answered later', async (t) => {
    const heartbeat = { workerId: 'w' };
    const rig = await pollsAfter(t, 'a', heartbeat);
    assert.deepEqual(openPolls(rig), []);

    heartbeat.isAccepted = true;
    changes.notify();
    await nextTurn();
    assert.deepEqual(openPolls(rig), ['12 slots, 30000 ms']);
});

it('polls after two seconds without an answer to the first heartbeat', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const rig = await pollsAfter(t, 'a', { workerId: 'w' });
    t.mock.timers.tick(2000);
    await nextTurn();
    assert.deepEqual(openPolls(rig), ['12 slots, 2000 ms']);
});

it('divides the slots among four polls while many queues deliver, and no longer', async (t) => {
    const rig = await pollsAfter(t, 'abcdefabcdef');
    assert.deepEqual(openPolls(rig), Array(4).fill('3 slots, 250 ms'));

    rig.now += 250;
    for (const { resolve } of rig.open.splice(0)) resolve(null);
    await nextTurn();
    assert.deepEqual(openPolls(rig), ['12 slots, 30000 ms']);
});

it('warns and probes once when all polls fail', async (t) => {
    const rig = await pollsAfter(t, 'abcdefabcdef');
    for (const { reject } of rig.open.splice(0)) reject(new Error('the broker is down'));
    await nextTurn();
    assert.deepEqual([rig.warnings.length, openPolls(rig)], [1, ['12 slots, 1 ms']]);
});

it("keeps to one poll after the tenant's limit, and warns only if that one is refused", async (t) => {
    const refusal = new QueenError(429, '{"code": "too_many_polls"}');
    const rig = await pollsAfter(t, 'abcdefabcdef');
    for (const { reject } of rig.open.splice(1)) reject(refusal);
    await nextTurn();
    rig.open.shift().resolve({ messages: [{ queue: 'a' }] });
    await nextTurn();
    assert.deepEqual([rig.warnings, openPolls(rig)], [[], ['12 slots, 30000 ms']]);

    rig.open.shift().reject(refusal);
    await nextTurn();
    assert.equal(rig.warnings.length, 1);
});
