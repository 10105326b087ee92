// What is stored and shown of a group's own options.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError, QUEUE_MODE, unique, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const DEFAULTS = {
    leaseTime: 300,
    maxConcurrency: 0,
    rateLimit: false,
    retryLimit: 3,
    retryMode: 'inOrder',
    retryScope: 'batch',
    retryDelay: 1000,
    retryBackoff: 1,
    retryDelayMax: 300000,
    maxDeliveries: 0,
};
const RATE = { messages: 5, perSeconds: 60 };
const admin = bearer(await sign({ role: 'admin', sub: 'ops' }));
const service = bearer(await sign({ role: 'read-write', sub: 'shop' }));

const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });

/** @type {(queue: string, group?: string) => string} */
const routeOf = (queue, group = 'billing') =>
    `/api/v1/consumer-groups/${encodeURIComponent(group)}/queues/${queue}`;

/** @type {(answer: {rawHeaders: string[]}) => string[]} */
const warningsOf = ({ rawHeaders }) =>
    rawHeaders.filter((_, place) => /^queen-warning$/i.test(rawHeaders[place - 1] ?? ''));

/** @type {(queue: string, options: object, rest?: object) => Promise<any>} */
async function configureQueue(queue, options, rest) {
    const answer = await c.queen.post('/api/v1/configure', { queue, options, ...rest }, service);
    assert.equal(answer.status, 200, answer.text);
    return answer;
}

/** @type {(options?: object) => Promise<string>} */
async function newQueue(options = {}) {
    const queue = unique();
    await configureQueue(queue, options);
    return queue;
}

/** @type {(queue: string, options: unknown, rest?: Record<string, any>) => Promise<any>} */
const send = (queue, options, { group, caller = service, ...rest } = {}) =>
    c.queen.post(`${routeOf(queue, group)}/configure`, { options, ...rest }, caller);

/** @type {typeof send} */
async function configure(queue, options, rest) {
    const answer = await send(queue, options, rest);
    assert.equal(answer.status, 200, answer.text);
    return { ...answer.json, warnings: warningsOf(answer) };
}

describe("configuring a group's options", () => {
    it('overrides those that it names, and inherits the others as they change', async () => {
        const queue = await newQueue({ retryLimit: 5, rateLimit: RATE });
        assert.deepEqual(await configure(queue, { retryLimit: '9', leaseTime: 300 }), {
            configured: true,
            queue,
            consumerGroup: 'billing',
            options: { ...DEFAULTS, retryLimit: 9, rateLimit: RATE },
            ownOptions: { leaseTime: 300, retryLimit: 9 },
            warnings: [],
        });
        await configureQueue(queue, { leaseTime: 7, retryDelay: 20 });
        const merged = await configure(queue, { retryLimit: null, rateLimit: 0 });
        assert.deepEqual(merged.options, { ...DEFAULTS, retryLimit: 5, retryDelay: 20 });
        assert.deepEqual(merged.ownOptions, { leaseTime: 300, rateLimit: false });
        const replaced = await configure(queue, { maxDeliveries: 2 }, { mode: 'replace' });
        assert.deepEqual(replaced.ownOptions, { maxDeliveries: 2 });
        assert.deepEqual((await configure(queue, {}, { group: QUEUE_MODE })).ownOptions, {});
    });

    it('refuses bad input with its cause, and stores none of it', async () => {
        const queue = await newQueue();
        for (const [options, pattern, rest] of [
            [{ retryLimit: 1, maxSize: 5 }, /maxSize is no option of a group; set it on the queue/],
            [{ paused: true }, /pause and resume/],
            [{ retryLimit: 1, retryMode: 'never' }, /retryMode must be "inOrder" or "later"/],
            [{ maxConcurrency: -1 }, /maxConcurrency must be from 0/],
            [{ rateLimit: { messages: 1 } }, /rateLimit needs perSeconds/],
            [{ retry_limit: 1 }, /retryLimit/],
            [undefined, /options is required/, { retryLimit: 1 }],
            [{ retryLimit: 1 }, /mode must be merge or replace/, { mode: 'create' }],
            [{ retryLimit: 1 }, /no dry run/, { dryRun: true }],
            [{ retryLimit: 1 }, /partition would narrow/, { partition: 'p' }],
            [{ retryLimit: 1 }, /reading queue/, { group: '__QUEEN_READER__:copy' }],
        ]) {
            assertError(await send(queue, options, rest), 400, pattern);
        }
        assert.deepEqual((await configure(queue, {})).ownOptions, {});
        assertError(await send(unique(), { retryLimit: 1 }), 404, /create it with/);
    });

    it('warns as for a queue, and refuses what it would ignore if asked to', async () => {
        const queue = await newQueue();
        const options = { colour: 'red', leaseTime: 0 };
        const strict = { headers: { ...service.headers, Prefer: 'handling=strict' } };
        assert.equal((await send(queue, options, { caller: strict })).status, 400);
        assert.deepEqual((await configure(queue, {})).ownOptions, {});
        assert.deepEqual((await configure(queue, options)).warnings, [
            'option "colour" is unknown and was ignored',
            'leaseTime 0 was raised to the minimum, 1',
        ]);
    });

    it('needs an admin with override in a protected queue, and is audited', async () => {
        const queue = await newQueue({ protected: true });
        for (const [rest, reason] of [
            [{}, /an admin must send "override":true; the call differs in retryLimit$/],
            [{ caller: admin }, /an admin must send/],
            [{ override: true }, /override needs the admin role/],
        ]) {
            const answer = await configure(queue, { retryLimit: 9 }, rest);
            assert.deepEqual(answer.ownOptions, {});
            assert.match(answer.warnings.join(), reason);
        }
        const allowed = { caller: admin, override: true };
        assert.equal((await configure(queue, { retryLimit: 9 }, allowed)).options.retryLimit, 9);
        assert.deepEqual((await configure(queue, { retryLimit: 9 })).warnings, []);
        const lines = c.instance.log('worker').split('\n');
        const audited = lines.filter((line) => /group\.configure/.test(line) && line.includes(queue));
        assert.equal(audited.length, 1);
        for (const field of ['subject="ops"', 'group="billing"', 'changes="retryLimit"']) {
            assert.ok(audited[0].includes(field), audited[0]);
        }
    });
});
