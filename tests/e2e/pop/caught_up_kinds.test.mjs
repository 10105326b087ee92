// Each kind of waiting poll gets the next message of each kind of queue, with no fallback poll to lean on.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { popList } from '../../lib/lists.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const POLL = { consumerGroup: 'g', wait: true, timeout: 50000 };
const c = useQueen({ workers: 1, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

const byName = (parameters) => (queue) => c.queen.pop(queue, { ...POLL, ...parameters });
const byNamespace = (parameters) => (namespace) => c.queen.popDiscover({ ...POLL, namespace, ...parameters });
const handovers = async () => (await c.queen.servedCounters()).pop_handovers;

/* Parks the polls and pushes a message, which each of them must get. Resolves to their batches. */
async function deliver(queue, polls, partition) {
    const id = unique(), waiting = polls.map((poll) => poll(queue));
    await quiet(c.instance);
    await c.queen.push(queue, [id], partition);
    const answers = await Promise.all(waiting);
    assert.deepEqual(answers.map(({ json }) => json?.messages.map((m) => m.transactionId)), polls.map(() => [id]));
    return answers.map(({ json }) => new Batch(c.queen, json));
}

/* A push that meets a look of the ready board leaves its message to a claim, so another push follows. */
async function untilHandedOver(queue, polls, partition) {
    const before = await handovers();
    await until(async () => {
        for (const batch of await deliver(queue, polls, partition)) await batch.complete();
        return await handovers() > before;
    }, 'a push serves a poll');
}

const TWO_GROUPS = ['a', 'b'].map((consumerGroup) => byName({ batch: 1, consumerGroup }));
const CASES = {
    'with autopilot': {},
    'for several partitions': { polls: [byName({ batch: 10, partitions: 10 })] },
    'by namespace': { polls: [byNamespace({ autopilot: true })] },
    'from a named partition': { partition: 'p' },
    'with a maxSize and no dedup window': { options: { maxSize: 100, dedupWindowSeconds: 0 } },
    'below a rateLimit, beside another group': { polls: TWO_GROUPS, options: { rateLimit: { messages: 1000, perSeconds: 1 } } },
    'below a maxConcurrency, beside another group': { polls: TWO_GROUPS, options: { maxConcurrency: 100 } },
};

for (const [kind, profile] of [['an ordered queue', undefined], ['a job queue', 'jobs']]) {
    describe(`a waiting poll of ${kind}`, () => {
        async function make(options) {
            const queue = unique();
            await c.queen.configure(queue, { profile, namespace: queue, ...options });
            return queue;
        }

        for (const [name, { options, polls = [byName({ autopilot: true })], partition }] of Object.entries(CASES))
            it(`is served by the push: ${name}`, async () => untilHandedOver(await make(options), polls, partition));

        it('is served by the push: behind a paused and a delayed queue of its list', async () => {
            const held = [await make({ paused: true }), await make({ profile: undefined, delayedProcessing: 3600 })];
            for (const queue of held) await c.queen.push(queue, ['held']);
            await untilHandedOver(await make(), [(queue) => popList(c.queen, [...held, queue], { ...POLL, batch: 1 })]);
        });

        it('is woken for each message with autoAck and a namespace', async () => {
            const queue = await make();
            for (let i = 0; i < 3; i++) await deliver(queue, [byNamespace({ autoAck: true })]);
        });
    });
}
