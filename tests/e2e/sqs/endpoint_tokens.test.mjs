// The session token of an SQS request: its role, tenant and queues, in both encodings.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { useSqs } from '../../lib/sqs.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';

const c = useSqs({
    workers: 1,
    env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', JWT_SKIP_PATHS: '/,/open/', QUEEN_SQS_URL: 'https://mq.example.test/mq/' },
});
const tenant = randomUUID();
const token = (claims) => sign({ role: 'read-write', tenant, ...claims });
const outcome = async (answer) => [(await answer).status, (await answer).code];

for (const encoding of ['json', 'query']) {
    describe(`in the ${encoding} encoding`, () => {
        const as = async (claims) => c.sqs.with({ encoding, token: await token(claims) });

        it('only a valid session token is accepted, whatever the path', async () => {
            const { QueueUrl } = await (await as()).create(), valid = await token();
            for (const options of [
                {}, { path: '/open/a' }, { token: `${valid}x` }, { token: await token({ exp: 1 }) },
                { headers: { Authorization: `AWS4-HMAC-SHA256 Credential=${valid}/20260101/us-east-1/sqs/aws4_request` } },
            ]) {
                for (const action of ['ReceiveMessage', 'Publish']) {
                    const answer = await c.sqs.call(action, { QueueUrl }, { encoding, ...options });
                    assert.deepEqual(await outcome(answer), [403, 'InvalidClientTokenId']);
                    assert.match(answer.text, /session token/);
                }
            }
        });

        it('a write-only token finds its queue and sends, but does not receive', async () => {
            const { name, QueueUrl } = await (await as()).create(), producer = await as({ role: 'write-only' });
            assert.equal(QueueUrl, `https://mq.example.test/mq/000000000000/${name}`);
            await producer.ok('GetQueueUrl', { QueueName: name });
            await producer.ok('ListQueues');
            await producer.ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['All'] });
            await producer.ok('SendMessage', { QueueUrl, MessageBody: 'a' });
            const refused = await producer.call('ReceiveMessage', { QueueUrl });
            assert.deepEqual(await outcome(refused), [403, 'AccessDenied']);
            assert.match(refused.text, /needs the role read-write or admin/);
            for (const role of ['read-only', 'guest']) {
                assert.deepEqual(await outcome((await as({ role })).call('SendMessage', { QueueUrl, MessageBody: 'a' })), [403, 'AccessDenied']);
            }
        });

        it('a token reaches only the queues of its tenant and its claim', async () => {
            const { name, QueueUrl } = await (await as()).create();
            const send = async (claims, options) => outcome((await as(claims)).call('SendMessage', { QueueUrl, MessageBody: 'a' }, options));
            assert.deepEqual(await send({ queues: [name] }), [200, undefined]);
            assert.deepEqual(await send({ queues: ['other*'] }), [403, 'AccessDenied']);
            assert.deepEqual(await send({ tenant: undefined }), [403, 'AccessDenied']);
            assert.deepEqual(await send({}, { headers: { 'X-Queen-Tenant': randomUUID() } }), [403, 'AccessDenied']);
            assert.match((await send({ tenant: randomUUID() })).join(), /^400,.*(QueueDoesNotExist|NonExistentQueue)$/);
            assert.deepEqual(await send({ role: 'operator', tenant: undefined }, { headers: { 'X-Queen-Tenant': tenant } }), [200, undefined]);
        });
    });
}
