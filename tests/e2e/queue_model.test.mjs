// Push, pop, every ack status, expiry, seek and transactions against a model, with the ack fast paths on and off.
// QUEEN_TEST_SEED is the first seed, QUEEN_TEST_WALKS the number of seeds, QUEEN_TEST_STEPS the length of a walk.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startInstance } from './lib/instance.mjs';
import { Queen } from './lib/queen.mjs';
import { QueueWalk } from './lib/queue_walk.mjs';

const FIRST_SEED = Number(process.env.QUEEN_TEST_SEED ?? 1);
const WALKS = Number(process.env.QUEEN_TEST_WALKS ?? 6);
const STEPS = Number(process.env.QUEEN_TEST_STEPS ?? 150);
const CONCURRENT_WALKS = 12; // so that requests of different queues share commits

const SETTINGS = {
    'registry and fusion on': { QUEEN_ACK_REGISTRY: '1', QUEEN_ACK_FUSION: '1' },
    'fusion off': { QUEEN_ACK_REGISTRY: '1', QUEEN_ACK_FUSION: '0' },
    'registry, fusion, ready board and dedup index off':
        { QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '0', QUEEN_READY_BOARD: '0', QUEEN_DEDUP_CACHE: '0' },
};

async function walkAll(queen) {
    const seeds = Array.from({ length: WALKS }, (_, i) => FIRST_SEED + i).values();
    await Promise.all(Array.from({ length: CONCURRENT_WALKS }, async () => {
        for (const seed of seeds) await new QueueWalk(queen, seed).run(STEPS);
    }));
}

describe(`the queue model, ${WALKS} walks of ${STEPS} steps from seed ${FIRST_SEED}`, { concurrency: true }, () => {
    for (const [name, env] of Object.entries(SETTINGS)) {
        it(name, async () => {
            const queen = new Queen(await startInstance({ env }));
            try {
                await walkAll(queen);
                const counters = await queen.counters();
                assert.equal(counters.ack_fused > 0, env.QUEEN_ACK_FUSION === '1', 'whether acks went through the flusher');
            } finally {
                queen.close();
                await queen.instance.stop();
            }
        });
    }
});
