// POST /api/v1/configure: defaults, merge and replace, validation, and that the data plane sees a change at once.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hasQueueRow } from '../../lib/internals/stored_queue.mjs';
import { assertError, unique, useQueen, UUID } from '../../lib/queen.mjs';

const DEFAULTS = {
    priority: 0, leaseTime: 300, retryLimit: 3, retryDelay: 1000, maxSize: 0, ttl: 3600, deadLetterQueue: true, dlqAfterMaxRetries: true,
    delayedProcessing: 0, windowBuffer: 0, retentionSeconds: 0, completedRetentionSeconds: 0, retentionEnabled: false, encryptionEnabled: false,
    maxWaitTimeSeconds: 0, minPopWaitTime: 0, dedupWindowSeconds: 3600, retentionSinkHold: '', retentionSinkHoldMaxSeconds: 604800,
};
const OTHER = {
    priority: 7, leaseTime: 45, retryLimit: 9, retryDelay: 250, maxSize: 1000, ttl: 60, deadLetterQueue: false, dlqAfterMaxRetries: false,
    delayedProcessing: 2, windowBuffer: 3, retentionSeconds: 100, completedRetentionSeconds: 50, retentionEnabled: true, encryptionEnabled: true,
    maxWaitTimeSeconds: 500, minPopWaitTime: 250, dedupWindowSeconds: 10, retentionSinkHold: '', retentionSinkHoldMaxSeconds: 3600,
};

describe('configure', { concurrency: 8 }, () => {
    const c = useQueen({ defaultPause: true });
    const stored = async (queue) => (await c.queen.configure(queue)).options; // an empty merge changes nothing

    it('answers the queue and its effective options', async () => {
        const queue = unique();
        const json = await c.queen.configure(queue, { leaseTime: 120 });
        assert.deepEqual(new Set(Object.keys(json)), new Set(['configured', 'queueId', 'partitionId', 'queue', 'namespace', 'task', 'storage', 'options']));
        assert.match(json.queueId, UUID);
        assert.deepEqual({ ...json, queueId: 'x', options: 'o' },
            { configured: true, queueId: 'x', partitionId: null, queue, namespace: '', task: '', storage: 'segments', options: 'o' });
        assert.deepEqual(json.options, { ...DEFAULTS, leaseTime: 120 });
        assert.equal((await c.queen.configure(queue)).queueId, json.queueId);
    });

    for (const [name, value] of Object.entries(OTHER)) {
        it(`${name}: stored, echoed, kept, restored by null`, async () => {
            const queue = unique();
            assert.deepEqual((await c.queen.configure(queue, { [name]: value })).options, { ...DEFAULTS, [name]: value });
            assert.deepEqual(await stored(queue), { ...DEFAULTS, [name]: value });
            assert.deepEqual((await c.queen.configure(queue, { [name]: null })).options, DEFAULTS);
        });
    }

    it('merge keeps what is absent, replace takes the defaults for it', async () => {
        const queue = unique();
        assert.deepEqual((await c.queen.configure(queue, OTHER)).options, OTHER);
        assert.deepEqual((await c.queen.configure(queue, { ttl: 1 })).options, { ...OTHER, ttl: 1 });
        assert.deepEqual((await c.queen.configure(queue, { ttl: 2 }, { mode: 'merge' })).options, { ...OTHER, ttl: 2 });
        assert.deepEqual((await c.queen.configure(queue, { ttl: 3 }, { mode: null })).options, { ...OTHER, ttl: 3 });
        assert.deepEqual((await c.queen.configure(queue, { priority: 5 }, { mode: 'replace' })).options, { ...DEFAULTS, priority: 5, encryptionEnabled: true });
        assert.deepEqual(await stored(queue), { ...DEFAULTS, priority: 5, encryptionEnabled: true });
    });

    it('replace of a new queue and merge of a new queue start from the defaults', async () => {
        assert.deepEqual((await c.queen.configure(unique(), { ttl: 3 }, { mode: 'replace' })).options, { ...DEFAULTS, ttl: 3 });
        const implicit = unique();
        await c.queen.push(implicit, ['a']);
        assert.deepEqual((await c.queen.configure(implicit, { ttl: 3 })).options, { ...DEFAULTS, leaseTime: 60, ttl: 3 }, 'an implicit queue keeps its 60 s');
    });

    it('options may stand at the top level when there is no options object', async () => {
        const queue = unique();
        for (const rest of [{}, { options: null }]) {
            const answer = await c.queen.post('/api/v1/configure', { queue, leaseTime: 77, retryLimit: 1, namespace: 'n', ...rest });
            assert.equal(answer.status, 200, answer.text);
            assert.deepEqual([answer.json.options.leaseTime, answer.json.options.retryLimit, answer.json.namespace], [77, 1, 'n']);
        }
        const both = await c.queen.post('/api/v1/configure', { queue, leaseTime: 5, options: { retryLimit: 2 } });
        assert.equal(both.status, 400, both.text);
    });

    it('namespace and task: at the top or among the options, kept by merge', async () => {
        const queue = unique();
        const first = await c.queen.configure(queue, {}, { namespace: 'ns', task: 'tk' });
        assert.deepEqual([first.namespace, first.task], ['ns', 'tk']);
        const kept = await c.queen.configure(queue, { ttl: 1 });
        assert.deepEqual([kept.namespace, kept.task], ['ns', 'tk']);
        for (const nothing of [null, '']) {
            const untold = await c.queen.configure(queue, { leaseTime: 5 }, { namespace: nothing, task: nothing });
            assert.deepEqual([untold.namespace, untold.task], ['ns', 'tk'], 'clients send null for what nobody set');
        }
        const inside = await c.queen.configure(queue, { namespace: 'other', task: null }, { namespace: 'outer', task: 'outer' });
        assert.deepEqual([inside.namespace, inside.task], ['other', '']);
        for (const options of [[], null]) {
            const { json } = await c.queen.post('/api/v1/configure', { queue, options, task: 'flat' });
            assert.deepEqual([json.configured, json.task], [true, 'flat'], 'no object: the options stand at the top');
        }
        assert.ok(!('namespace' in inside.options) && !('task' in inside.options));
    });

    it('namespace and task default to the parts of a dotted name', async () => {
        const namespace = unique(), queue = `${namespace}.urgent.eu`;
        const labels = (options, rest) => c.queen.configure(queue, options, rest).then((answer) => [answer.namespace, answer.task]);
        assert.deepEqual(await labels({}, { namespace: null, task: null }), [namespace, 'urgent']);
        await c.queen.push(queue, ['a']);
        assert.equal((await c.queen.popDiscover({ namespace })).status, 200);
        assert.deepEqual(await labels({ namespace: '', task: 'own' }), ['', 'own']);
        assert.deepEqual(await labels({}), ['', 'own']);
        assert.deepEqual(await labels({ namespace: null }), [namespace, 'own']);
        assert.deepEqual(await labels({}, { mode: 'replace' }), [namespace, 'urgent']);
    });

    it('an empty label at the top removes the one that a dotted name gives', async () => {
        const namespace = unique(), queue = `${namespace}.urgent`;
        const labels = (rest) => c.queen.configure(queue, {}, rest).then((answer) => [answer.namespace, answer.task]);
        assert.deepEqual(await labels({ namespace: '' }), ['', 'urgent']);
        await c.queen.push(queue, ['a']);
        assert.equal((await c.queen.popDiscover({ namespace })).status, 204);
        assert.deepEqual(await labels({ task: '' }), ['', '']);
        await labels({ namespace: 'own' });
        assert.deepEqual(await labels({ namespace: '' }), ['own', '']);
        assert.deepEqual(await labels({ namespace: '', mode: 'replace' }), ['', 'urgent']);
    });

    it('a queue may have the empty name', async () => {
        const answer = await c.queen.post('/api/v1/configure', { queue: '', options: { ttl: 5 } });
        assert.equal(answer.status, 200, answer.text);
        assert.equal(answer.json.queue, '');
    });

    it('numbers and booleans may come as text; unknown options are ignored; minPopWaitTime is clamped', async () => {
        const queue = unique();
        const { options } = await c.queen.configure(queue, { leaseTime: '60', deadLetterQueue: 'false', retentionEnabled: 'true', nonsense: { x: 1 },
            minPopWaitTime: 70000 });
        assert.deepEqual(options, { ...DEFAULTS, leaseTime: 60, deadLetterQueue: false, retentionEnabled: true, minPopWaitTime: 60000 });
        assert.equal((await c.queen.configure(queue, { minPopWaitTime: -1 })).options.minPopWaitTime, 0);
    });

    it('too many or too large options get 413 on every route that takes some', async () => {
        const queue = unique(), group = `consumer-groups/g/queues/${queue}/configure`;
        await c.queen.configure(queue);
        const many = Object.fromEntries(Array.from({ length: 101 }, (_, i) => [`o${i}`, 1]));
        for (const [options, limit] of [[many, /limit is 100\b/], [{ retryMode: 'x'.repeat(1 << 20) }, /limit is 1048576/]]) {
            for (const [route, body] of [
                ['configure', { queue, options }], ['configure', { queue, ...options }], ['configure', { queue, options: {}, expect: options }],
                [group, { options }], [group, { options: {}, expect: options }],
                ['apply', { queues: { [queue]: { groups: { g: { options } } } } }],
                ...['apply', 'definitions', 'definitions/create'].map((path) => [path, { queues: { [queue]: { options } } }]),
            ]) assertError(await c.queen.post(`/api/v1/${route}`, body), 413, limit);
        }
        const queues = Object.fromEntries([...'abcdefghi'].map((name) => [name, { options: { retryMode: 'x'.repeat(1e6) } }]));
        assertError(await c.queen.post('/api/v1/apply', { queues }), 413, /bytes of options, the limit is 8388608/);
    });

    describe('refused, nothing is written', { concurrency: 4 }, () => {
        const keeps = async (body, status, pattern) => {
            const queue = unique();
            await c.queen.configure(queue, OTHER);
            const answer = await c.queen.post('/api/v1/configure', body(queue));
            assertError(answer, status, pattern);
            assert.deepEqual(await stored(queue), OTHER);
            const fresh = unique();
            await c.queen.post('/api/v1/configure', body(fresh));
            assert.equal(await hasQueueRow(c.instance, fresh), false);
            return answer;
        };
        for (const mode of ['Merge', 'REPLACE', '', 'upsert', true, 1, {}, []]) {
            it(`mode ${JSON.stringify(mode)}`, () => keeps((queue) => ({ queue, mode, options: { ttl: 1 } }), 400, /mode/));
        }
        for (const [option, values] of [['retentionSinkHold', ['lake', ' ', 'x'.repeat(65)]], ['retentionSinkHoldMaxSeconds', [59, 0, -1, 31536001]]]) {
            for (const value of values) {
                it(`${option} ${JSON.stringify(value).slice(0, 20)}`, async () => {
                    const answer = await keeps((queue) => ({ queue, options: { ttl: 1, [option]: value } }), 400);
                    assert.equal(answer.json.invalid, option);
                });
            }
        }
        for (const [option, value] of [['leaseTime', 'abc'], ['leaseTime', 60.5], ['retryLimit', {}], ['retryLimit', []], ['deadLetterQueue', 'maybe'], ['ttl', 1e30], ['dedupWindowSeconds', '5 months']]) {
            it(`${option} ${JSON.stringify(value)}`, () => keeps((queue) => ({ queue, options: { priority: 1, [option]: value } }), 400));
        }
        it('a text that PostgreSQL cannot hold', async () => assertError(await c.queen.post('/api/v1/configure', `{"queue":"${unique()}","x":"\\u0000"}`), 400, /^bad body: /));
        for (const body of ['', 'nope', '[]', '{"queue":', 'null', '{}', '{"queue":null}', '{"queue":5}', '{"queue":["x"]}', '{"options":{"ttl":1}}']) {
            it(`body ${body || 'empty'}`, async () => assertError(await c.queen.post('/api/v1/configure', body), 400));
        }
        it('names that are too long or hold NUL', async () => {
            const long = await c.queen.post('/api/v1/configure', { queue: 'x'.repeat(513) });
            assertError(long, 413, /queue/);
            assertError(await c.queen.post('/api/v1/configure', { queue: 'a\u0000b' }), 400, /queue/);
        });
    });

    it('concurrent edits of different options all land', async () => {
        const queue = unique();
        await c.queen.configure(queue);
        const numbers = Object.entries(OTHER).filter(([, v]) => typeof v === 'number');
        await Promise.all(numbers.map(([name, value]) => c.queen.configure(queue, { [name]: value })));
        assert.deepEqual(await stored(queue), { ...DEFAULTS, ...Object.fromEntries(numbers) });
    });

    it('concurrent creations of one queue give one queue', async () => {
        const queue = unique();
        const answers = await Promise.all(Array.from({ length: 10 }, () => c.queen.configure(queue, { ttl: 5 })));
        assert.equal(new Set(answers.map((a) => a.queueId)).size, 1);
    });

    it('a change is seen by the next pop and the next push, through any worker', async () => {
        const queue = unique();
        await c.queen.configure(queue, { leaseTime: 1000 });
        for (const [i, leaseTime] of [500, 50, 2000].entries()) {
            await c.queen.configure(queue, { leaseTime });
            await c.queen.push(queue, [`m${i}`]);
            const batch = await c.queen.take(queue, [`m${i}`]);
            const left = (Date.parse((await c.queen.extend(batch.leaseId, '{"seconds":1}')).json.newExpiresAt) - Date.now()) / 1000;
            assert.ok(left > leaseTime - 20 && left <= leaseTime + 1, `${left} s after ${leaseTime}`);
            await batch.complete();
        }
    });
});
