// An attribute that promises a protection is applied or refused. encryption.test.mjs has the broker with a key.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError, unique } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { assertSqsError, bodies, SqsQueue } from '../../lib/sqs_queue.mjs';

const c = useSqs();
const arn = ({ name }) => `arn:aws:sqs:us-east-1:000000000000:${name}`;
const redriveTo = (target) => ({ RedrivePolicy: JSON.stringify({ deadLetterTargetArn: arn(target), maxReceiveCount: 1 }) });
const allow = (redrivePermission, sources) => ({ RedriveAllowPolicy: JSON.stringify({ redrivePermission, sourceQueueArns: sources?.map(arn) }) });
const set = (queue, Attributes) => queue.call('SetQueueAttributes', { Attributes });
const configure = (queue, attributes) => c.queen.post('/api/v1/configure', { queue: queue.name, options: { sqs: { attributes } } });

describe('attributes that promise a protection', { concurrency: true }, () => {
    for (const [name, value, remedy] of [
        ['Policy', JSON.stringify({ Statement: [{ Effect: 'Deny', Principal: '*', Action: 'sqs:ReceiveMessage' }] }), /Policy.*tokens/],
        ['KmsMasterKeyId', 'alias/aws/sqs', /KmsMasterKeyId.*SqsManagedSseEnabled/],
        ['SqsManagedSseEnabled', 'TRUE', /SqsManagedSseEnabled.*QUEEN_ENCRYPTION_KEY/],
        ['SqsManagedSseEnabled', true, /SqsManagedSseEnabled.*QUEEN_ENCRYPTION_KEY/],
    ]) {
        it(`${name} ${value} is refused on every route`, async () => {
            const queue = await SqsQueue.create(c.sqs), QueueName = unique(), Attributes = { [name]: value };
            assertSqsError(await c.sqs.call('CreateQueue', { QueueName, Attributes }), 'InvalidAttributeValue', remedy);
            assert.equal((await c.sqs.call('GetQueueUrl', { QueueName })).code, 'QueueDoesNotExist');
            assertSqsError(await c.sqs.call('CreateQueue', { QueueName: queue.name, Attributes }), 'InvalidAttributeValue', remedy);
            assertSqsError(await set(queue, Attributes), 'InvalidAttributeValue', remedy);
            assertError(await configure(queue, Attributes), 400, new RegExp(name));
        });
    }

    it('values that promise nothing are accepted without a warning', async () => {
        const Attributes = { Policy: '', KmsMasterKeyId: '', KmsDataKeyReusePeriodSeconds: '300', SqsManagedSseEnabled: 'false', ...allow('allowAll') };
        const queue = new SqsQueue(c.sqs, unique()), create = () => c.sqs.call('CreateQueue', { QueueName: queue.name, Attributes });
        for (const answer of [await create(), await create(), await set(queue, Attributes)]) {
            assert.deepEqual([answer.status, answer.headers['queen-warning']], [200, undefined], answer.text);
        }
    });

    it('RedriveAllowPolicy must be one that can be applied', async () => {
        const queue = await SqsQueue.create(c.sqs);
        for (const policy of [
            {}, { redrivePermission: 'denyall' }, { redrivePermission: 'byQueue' }, { redrivePermission: 'denyAll', other: 1 },
            { redrivePermission: 'allowAll', sourceQueueArns: [arn(queue)] },
            ...[arn(queue), ['name'], [null], [[arn(queue)]]].map((sourceQueueArns) => ({ redrivePermission: 'byQueue', sourceQueueArns })),
        ]) assertSqsError(await set(queue, { RedriveAllowPolicy: JSON.stringify(policy) }), 'InvalidAttributeValue', /RedriveAllowPolicy must be/);
    });

    it('RedriveAllowPolicy decides which queues may name a dead-letter queue', async () => {
        const [listed, other] = [await SqsQueue.create(c.sqs), await SqsQueue.create(c.sqs)];
        const target = await SqsQueue.create(c.sqs, allow('byQueue', [listed]));
        assert.equal((await set(listed, redriveTo(target))).status, 200);
        for (const answer of [await set(other, redriveTo(target)), await c.sqs.call('CreateQueue', { QueueName: unique(), Attributes: redriveTo(target) })]) {
            assert.equal(answer.code, 'AccessDenied', answer.text);
            assert.match(answer.text, /RedriveAllowPolicy/);
        }
        assertError(await configure(other, redriveTo(target)), 400, /RedriveAllowPolicy/);
    });

    it('RedriveAllowPolicy also stops the moves of an earlier RedrivePolicy', async () => {
        const target = await SqsQueue.create(c.sqs), source = await SqsQueue.create(c.sqs, redriveTo(target));
        const receive = async () => bodies((await source.ok('ReceiveMessage', { VisibilityTimeout: 0 })).Messages ?? []);
        await target.ok('SetQueueAttributes', { Attributes: allow('denyAll') });
        await source.send('a');
        assert.deepEqual([await receive(), await receive(), await target.receive()], [['a'], ['a'], []]);
        await target.ok('SetQueueAttributes', { Attributes: allow('byQueue', [source]) });
        assert.deepEqual([await receive(), bodies(await target.poll())], [[], ['a']]);
    });

    it('CreateQueue does not drop RedriveAllowPolicy for a queue that native consumers read', async () => {
        const queue = new SqsQueue(c.sqs, unique());
        await queue.push('Default', 'a');
        await c.queen.take(queue.name, ['a']);
        assertSqsError(await c.sqs.call('CreateQueue', { QueueName: queue.name, Attributes: allow('denyAll') }), 'QueueNameExists', /RedriveAllowPolicy/);
    });
});
