// Who may name a dead-letter queue, what a listing shows, and the traces that a change of a queue leaves.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { assertError } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const c = useSqs({ workers: 1, env: { JWT_ENABLED: 'true', JWT_ALGORITHM: 'HS256', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } });
const redrive = (name) => JSON.stringify({ deadLetterTargetArn: `arn:aws:sqs:us-east-1:000000000000:${name}`, maxReceiveCount: 1 });
const logged = (...words) => c.instance.log('worker').split('\n').filter((line) => words.every((word) => line.includes(word)));

async function user(claims) {
    const token = await sign({ role: 'read-write', sub: 'alice', ...claims });
    return { sqs: c.sqs.with({ token }), configure: (queue, options) => c.queen.post('/api/v1/configure', { queue, options }, bearer(token)),
        apply: (queue, options) => c.queen.post('/api/v1/apply', { queues: { [queue]: { options } } }, bearer(token)) };
}

describe('rights on queues', { concurrency: true }, () => {
    it('a redrive policy needs access to both queues, by whichever route', async () => {
        const tenant = randomUUID(), QueueUrl = c.sqs.url('own'), Attributes = { RedrivePolicy: redrive('vault') };
        const [owner, confined, stranger] = await Promise.all([user({ tenant }), user({ tenant, queues: ['own*'] }), user({ tenant: randomUUID() })]);
        for (const queue of ['own', 'vault']) await owner.configure(queue, {});

        assert.equal((await confined.sqs.call('SetQueueAttributes', { QueueUrl, Attributes })).code, 'AccessDenied');
        assert.equal((await confined.sqs.call('CreateQueue', { QueueName: 'own2', Attributes })).code, 'AccessDenied');
        assert.equal((await confined.sqs.call('CreateQueue', { QueueName: 'other' })).code, 'AccessDenied');
        assertError(await confined.configure('own', { sqs: { attributes: Attributes } }), 400, /claim does not cover the queue "vault"/);
        assertError(await confined.apply('own', { sqs: { attributes: Attributes } }), 400, /claim does not cover the queue "vault"/);
        assert.match((await stranger.sqs.call('CreateQueue', { QueueName: 'own', Attributes })).text, /does not exist/);

        await owner.sqs.ok('SetQueueAttributes', { QueueUrl, Attributes });
        await confined.sqs.ok('TagQueue', { QueueUrl, Tags: { a: '1' } });
        const sources = async (who) => (await who.sqs.ok('ListDeadLetterSourceQueues', { QueueUrl: c.sqs.url('vault') })).queueUrls;
        await stranger.configure('vault', {});
        assert.deepEqual([await sources(owner), await sources(stranger), await sources(await user({ tenant, queues: ['vault'] }))], [[QueueUrl], [], []]);
        const listed = await Promise.all([owner, confined, stranger].map(async (who) => (await who.sqs.ok('ListQueues')).QueueUrls));
        assert.deepEqual(listed, [[QueueUrl, c.sqs.url('vault')], [QueueUrl], [c.sqs.url('vault')]]);
    });

    it('a change is audited', async () => {
        const tenant = randomUUID(), { sqs } = await user({ tenant }), QueueName = 'guarded.fifo';
        const create = () => sqs.ok('CreateQueue', { QueueName, Attributes: { FifoQueue: 'true' } });
        await create();
        await create();
        await sqs.ok('TagQueue', { QueueUrl: sqs.url(QueueName), Tags: { a: '1' } });
        const lines = logged('queue.configure', QueueName, tenant, 'subject="alice"');
        assert.equal(lines.length, 2);
        assert.match(lines[1], /changes="sqs"/);
    });
});
