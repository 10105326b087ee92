// An option holds on every host once configure has answered, whatever that host remembers of the queue.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { HOUR, jobIds } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';

const ONE = { batch: 1 };

describe('after configure on another host', () => {
    const near = useQueen({ workers: 1 });
    const far = useFarHost(near, { workers: 1 });

    const repeat = async (queue) => (await far.queen.pushItems([{ queue, transactionId: 'j0', payload: 1 }])).json[0].status;
    const nack = async (queue) => (await (await far.queen.take(queue, ['j2'], ONE)).ack([['j2', 'failed']]))[0];

    /* What the other host does next, with j2 and j3 pending. */
    const CASES = [
        [{ paused: true }, (queue) => far.queen.nothing(queue, ONE)],
        [{ delayedProcessing: HOUR }, (queue) => far.queen.nothing(queue, ONE)],
        [{ windowBuffer: HOUR }, (queue) => far.queen.nothing(queue, ONE)],
        [{ dedupWindowSeconds: 0 }, async (queue) => assert.equal(await repeat(queue), 'queued')],
        [{ retryLimit: 0 }, async (queue) => assert.equal((await nack(queue)).dlq, true)],
        [{ retryMode: 'later', retryDelay: 1000 * HOUR }, (queue) => nack(queue).then(() => far.queen.take(queue, ['j3'], ONE))],
        [{ rateLimit: { messages: 1, perSeconds: HOUR } }, async (queue) => {
            await (await far.queen.take(queue, ['j2'], ONE)).complete();
            await far.queen.nothing(queue, ONE);
        }],
        [{ leaseTime: 1, maxConcurrency: 1 }, async (queue) => {
            await far.queen.take(queue, ['j2'], ONE);
            await far.queen.take(queue, ['j2'], ONE, { waitMs: 20000 });
        }],
        [{ maxSize: 2 }, async (queue) => assert.equal((await far.queen.pushItems([{ queue, payload: 1 }])).status, 429)],
    ];

    for (const leaseScope of ['partition', 'message']) {
        describe(`with leaseScope ${leaseScope}`, { concurrency: CASES.length }, () => {
            for (const [options, check] of CASES) {
                it(`${JSON.stringify(options)} holds at once`, async () => {
                    const queue = unique();
                    await near.queen.configure(queue, { leaseScope });
                    await far.queen.push(queue, jobIds(4));
                    assert.equal(await repeat(queue), 'duplicate');
                    for (const id of jobIds(2)) await (await far.queen.take(queue, [id], ONE)).complete();
                    await near.queen.configure(queue, options);
                    await check(queue);
                });
            }
        });
    }
});
