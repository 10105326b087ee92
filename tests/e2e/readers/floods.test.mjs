// No backlog keeps the keeper from its other work. The backlogs never end, so work that waited for their end would never be done.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fillOutboxSql, refillOutbox, refillSource, refillTimers } from '../../lib/internals/floods.mjs';
import { appendedCount } from '../../lib/internals/partitions.mjs';
import { copyTimer } from '../../lib/internals/timers.mjs';
import { until, useQueen } from '../../lib/queen.mjs';
import { newQueue, pushEvents } from '../../lib/readers.mjs';
import { sized } from '../../lib/soak.mjs';

const BATCH = 1000;
const BATCHES = 3; // so each of the keeper's rounds leaves work behind

// With shared connections, the outbox and the readers have a single one.
for (const shared of sized(['true'], ['true', 'false'])) {
    describe(`a keeper with QUEEN_SHARE_CONNECTIONS=${shared}`, () => {
        const c = useQueen({ workers: 1, env: { QUEEN_SHARE_CONNECTIONS: shared } });
        const queue = (options) => newQueue(c.queen, { dedupWindowSeconds: 0, ...options });

        async function setTimer(name, delayMs) {
            const timer = { op: 'schedule', queue: name, timerKey: 'k', delayMs, txn: 't', payload: btoa('1') };
            const answer = await c.queen.post('/api/v1/timers', { operations: [timer] });
            assert.equal(answer.status, 200, answer.text);
        }

        /* Each sends one message to the queue, or floods it. A flood resolves to the function that ends its supply. */
        const WORK = {
            'a reader': {
                async send(name) {
                    const source = await queue();
                    await c.queen.configure(name, { from: source });
                    await pushEvents(c.queen, source, [['1']]);
                },
                async flood(name) {
                    const source = await queue();
                    for (let n = 0; n < BATCHES; n++) await pushEvents(c.queen, source, Array.from({ length: BATCH }, (_, i) => [`${n}-${i}`]));
                    const end = await refillSource(c.instance, source, name);
                    await c.queen.configure(name, { from: source, start: 'all' });
                    return end;
                },
            },
            'the outbox': {
                send: (name) => c.instance.psql(`select ${fillOutboxSql(name, 1)}`),
                async flood(name) {
                    const end = await refillOutbox(c.instance, name);
                    await c.instance.psql(`select ${fillOutboxSql(name, BATCHES * BATCH)}`);
                    return end;
                },
            },
            'timers': {
                send: (name) => setTimer(name, 0),
                async flood(name) {
                    const end = await refillTimers(c.instance, name);
                    await setTimer(name, 3600000);
                    await copyTimer(c.instance, name, BATCHES * BATCH);
                    return end;
                },
            },
        };

        /* Only a backlog that is being refilled can grow a queue by so much. */
        async function goesOn(name) {
            const goal = await appendedCount(c.instance, name) + BATCHES * BATCH;
            await until(async () => await appendedCount(c.instance, name) > goal, 'the flood goes on');
        }

        const CASES = { 'a reader': ['a reader', 'the outbox', 'timers'], 'the outbox': ['a reader'], 'timers': ['a reader'] };
        for (const [flooding, others] of Object.entries(CASES)) {
            it(`serves ${others.join(', ')} beside the backlog of ${flooding}`, async (t) => {
                const flooded = await queue();
                t.after(await WORK[flooding].flood(flooded));
                await until(async () => await appendedCount(c.instance, flooded) > 0, 'the flood begins');
                await Promise.all(others.map(async (other) => {
                    const name = await queue();
                    await WORK[other].send(name);
                    await until(async () => await appendedCount(c.instance, name) === 1, `the keeper serves ${other}`);
                }));
                await goesOn(flooded);
            });
        }
    });
}
