// make bench-smoke: ten seconds of push, pop and ack on an instance of its own, one line of figures.
import { describe, measure, onInstance } from './measure.mjs';

const seconds = Number(process.env.QUEEN_TEST_SMOKE_SECONDS ?? 10); // fewer in make test-all

await onInstance({}, async (instance) => {
    console.log(`bench-smoke: ${describe(await measure(instance, { scenario: 'cycle', queues: 100, seconds, warmup: Math.ceil(seconds / 5) }))}`);
});
