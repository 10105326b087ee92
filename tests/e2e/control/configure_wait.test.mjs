// When configure, apply and the deletion of a queue wait until every worker knows a change.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configureAndDie } from '../../lib/internals/host_knowledge.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

/* How long a worker may use the options that it has read. */
const TRUST_MS = 1000;
const OPTIONS = [{ profile: 'jobs' }, { profile: 'jobs', maxSize: 100 }, { spread: 4 }, { maxSize: 5 }, { encryptionEnabled: true }];

const c = useQueen({ env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });

const configure = (queue, options) => c.queen.post('/api/v1/configure', { queue, options });
const apply = (queue, options) => c.queen.post('/api/v1/apply', { queues: { [queue]: { options } } });
const exists = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}`)).status === 200;

/* A broker that is quiet and has not answered waits for a timer. */
async function answersAtOnce(call, what) {
    let status;
    const answer = call.then((result) => { status = result.status; });
    await quiet(c.instance);
    assert.equal(status, 200, `${what} waits`);
    await answer;
}

/* A slow machine can only make it take longer. */
async function waits(send, what) {
    const start = performance.now(), answer = await send();
    assert.equal(answer.status, 200, answer.text);
    assert.ok(performance.now() - start >= TRUST_MS, `${what} does not wait`);
}

const forEachOption = (action) => Promise.all(OPTIONS.map((options) => action(unique(), options, JSON.stringify(options))));

for (const [route, send] of Object.entries({ configure, apply })) {
    describe(route, () => {
        it('waits for a change, but not when it is repeated or changes another option', async () => {
            const made = await forEachOption(async (queue, options, what) => {
                await waits(() => send(queue, options), what);
                return { queue, options, what };
            });
            await Promise.all(made.map(({ queue, options, what }) => answersAtOnce(send(queue, options), what)));
            await Promise.all(made.map(({ queue, options, what }) => answersAtOnce(send(queue, { ...options, leaseTime: 7 }), what)));
        });

        it('does not wait for the change of another queue', async () => {
            const queue = unique(), other = unique();
            await send(queue, OPTIONS[0]);
            const change = send(other, OPTIONS[0]);
            await until(() => exists(other), 'the other change is stored');
            await Promise.all([answersAtOnce(send(queue, OPTIONS[0]), 'a repeat'), answersAtOnce(send(unique(), {}), 'a plain queue'), change]);
        });

        it('lets both callers wait that send the same change', () => forEachOption(async (queue, options, what) => {
            await Promise.all([1, 2].map(() => waits(() => send(queue, options), what)));
        }));

        it('waits once in place of a caller that died', async () => {
            const made = await forEachOption(async (queue, options, what) => {
                await configureAndDie(c.instance, queue, options);
                return { queue, options, what };
            });
            await Promise.all(made.map(({ queue, options, what }) => waits(() => send(queue, options), what)));
            await Promise.all(made.map(({ queue, options, what }) => answersAtOnce(send(queue, options), what)));
        });
    });
}

describe('after the deletion of a job queue', () => {
    for (const [what, next] of [['a second deletion', (queue) => c.queen.delete(queue)], ['a plain queue of that name', (queue) => configure(queue, {})]]) {
        it(`${what} waits with it`, async () => {
            const queue = unique();
            await configure(queue, OPTIONS[0]);
            await waits(async () => {
                const first = c.queen.delete(queue);
                await until(async () => !await exists(queue), 'the queue is gone');
                return Object.assign(await next(queue), { first });
            }, what);
        });
    }
});
