// Overload and an outage: a receive gets an empty answer after a pause, and other actions get 503.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { answersOf, Sqs, useSqs } from '../../lib/sqs.mjs';

const ENCODINGS = ['json', 'query'];

/* True if the receive has failed, which it must hide. */
async function receiveFails(sqs, input, encoding) {
    const start = performance.now(), { status, headers, text } = await sqs.call('ReceiveMessage', input, { encoding });
    assert.equal(status, 200, text);
    if (!headers['queen-warning']) return false;
    assert.match(headers['queen-warning'], /^the receive has failed: \w/);
    assert.match(text, encoding === 'json' ? /^\{\}$/ : /<ReceiveMessageResult(\/>|><\/)/);
    assert.ok(performance.now() - start > 500, 'it has paused');
    return true;
}

describe("over a tenant's rate limit", () => {
    const c = useSqs({ workers: 1, env: { QUEEN_TENANT_RATE_LIMIT: '1' } });
    const many = (call) => Promise.all(Array.from({ length: 5 }, call));
    let QueueUrl;
    before(() => until(async () => ({ QueueUrl } = (await c.sqs.call('CreateQueue', { QueueName: 'q' })).json).QueueUrl, 'the queue'));

    for (const encoding of ENCODINGS) {
        it(`a send is throttled and a delete is not, in the ${encoding} encoding`, async () => {
            const call = (action, input) => many(() => c.sqs.call(action, { QueueUrl, ...input }, { encoding }));
            let refused;
            await until(async () => (refused = (await call('SendMessage', { MessageBody: 'a' })).find(({ status }) => status !== 200)), 'a refusal');
            assert.deepEqual([refused.status, refused.code, refused.headers['x-amzn-query-error']], [503, 'RequestThrottled', 'RequestThrottled;Receiver']);
            assert.match(refused.text, /QUEEN_TENANT_RATE_LIMIT/);
            assert.ok(refused.headers['retry-after'] >= 1);
            for (const { code } of await call('DeleteMessage', { ReceiptHandle: '!' })) assert.equal(code, 'ReceiptHandleIsInvalid');
        });

        it(`a receive is empty, and counted as refused, in the ${encoding} encoding`, async () => {
            const counted = await answersOf(c.queen, 'ReceiveMessage', 429);
            let failed;
            await until(async () => (failed = (await many(() => receiveFails(c.sqs, { QueueUrl }, encoding))).filter(Boolean).length), 'a refusal');
            assert.equal(await answersOf(c.queen, 'ReceiveMessage', 429), counted + failed);
            assert.match((await c.queen.get('/metrics/prometheus')).text, new RegExp(`^queen_refusals_total\\{class="waiting",reason="tenant_rate"\\} ${counted + failed}$`, 'm'));
        });
    }

    it('a client may leave during the pause', async () => {
        const { worker } = c.instance.pids(), leaving = new AbortController(), calls = [];
        const counted = await answersOf(c.queen, 'ReceiveMessage', 429);
        await until(async () => {
            calls.push(c.sqs.call('ReceiveMessage', { QueueUrl }, { signal: leaving.signal }).catch(() => {}));
            return await answersOf(c.queen, 'ReceiveMessage', 429) > counted;
        }, 'a refusal');
        leaving.abort();
        await Promise.all(calls);
        await until(async () => (await many(() => receiveFails(c.sqs, { QueueUrl }, 'json'))).includes(true), 'a later pause has ended');
        assert.deepEqual(c.instance.pids().worker, worker);
    });
});

describe('without the database', () => {
    let server, instance, queen;
    before(async () => {
        server = await startPostgres();
        instance = await startInstance({ workers: 1, env: { QUEEN_SQS: 'true', QUEEN_DATABASE_URL: databaseUrl([server]), QUEEN_REQUEST_TIMEOUT_MS: '1000' } });
        queen = new Queen(instance);
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
        await server?.remove();
    });

    it('a receive is empty and counted, whether or not the worker knows its queue, and other actions are unavailable', async () => {
        const sqs = new Sqs(queen);
        await until(async () => (await sqs.call('CreateQueue', { QueueName: 'known' })).status === 200 && !await receiveFails(sqs, { QueueUrl: 'known' }, 'json'), 'the queue');
        const counted = await answersOf(queen, 'ReceiveMessage', 503);
        await server.ctl('stop');
        await Promise.all(ENCODINGS.map(async (encoding) => {
            assert.ok(await receiveFails(sqs, { QueueUrl: 'unknown' }, encoding));
            await receiveFails(sqs, { QueueUrl: 'known' }, encoding); // the host may know that it is empty
            const { status, code } = await sqs.call('ListQueues', {}, { encoding });
            assert.deepEqual([status, code], [503, 'ServiceUnavailable']);
        }));
        assert.ok(await answersOf(queen, 'ReceiveMessage', 503) >= counted + ENCODINGS.length);
    });
});
