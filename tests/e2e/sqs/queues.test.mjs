// Creating, finding, listing and changing queues over SQS, and the queue option that holds their attributes.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ageQueue } from '../../lib/internals/sqs_queues.mjs';
import { unique } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';

const c = useSqs();
const FIFO = { FifoQueue: 'true' };
const arn = (name) => `arn:aws:sqs:us-east-1:000000000000:${encodeURIComponent(name)}`;
const redrive = (name, maxReceiveCount = 3) => JSON.stringify({ deadLetterTargetArn: arn(name), maxReceiveCount });
const attributes = async ({ QueueUrl }, ...AttributeNames) => (await c.sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames })).Attributes;
const tags = async ({ QueueUrl }) => (await c.sqs.ok('ListQueueTags', { QueueUrl })).Tags;
const stored = (name) => c.queen.get(`/api/v1/resources/queues/${encodeURIComponent(name)}`);
const options = async ({ name }) => (await stored(name)).json.options;
const configure = ({ name }, set, rest) => c.queen.post('/api/v1/configure', { queue: name, options: set, ...rest });
const pick = (object, expected) => assert.deepEqual(Object.fromEntries(Object.keys(expected).map((key) => [key, object[key]])), expected);

async function native(set, name = unique()) {
    await c.queen.configure(name, set);
    return { name, QueueUrl: c.sqs.url(name) };
}

async function refused(action, input, code, text) {
    const answer = await c.sqs.call(action, input);
    assert.equal(answer.code, code, `${JSON.stringify(input).slice(0, 200)}: ${answer.text}`);
    assert.match(answer.text, text);
}

describe('queues over SQS', { concurrency: true }, () => {
    it('a standard queue is a job queue with the defaults of SQS', async () => {
        const queue = await c.sqs.create();
        assert.equal(queue.QueueUrl, c.sqs.url(queue.name));
        pick(await options(queue), { profile: 'jobs', leaseScope: 'message', leaseTime: 30, retentionEnabled: true, retentionSeconds: 345600,
            maxDeliveries: 0, dedupWindowSeconds: 0, sqs: undefined });
        const { CreatedTimestamp, ...all } = await attributes(queue, 'All');
        assert.equal(Number(CreatedTimestamp), Math.floor(Date.parse((await stored(queue.name)).json.createdAt) / 1000));
        assert.deepEqual(all, {
            QueueArn: arn(queue.name), LastModifiedTimestamp: CreatedTimestamp, VisibilityTimeout: '30', MessageRetentionPeriod: '345600', DelaySeconds: '0',
            MaximumMessageSize: '1048576', ReceiveMessageWaitTimeSeconds: '0', SqsManagedSseEnabled: 'false',
            ApproximateNumberOfMessages: '0', ApproximateNumberOfMessagesNotVisible: '0', ApproximateNumberOfMessagesDelayed: '0',
        });
        assert.deepEqual(await attributes(queue, 'QueueArn'), { QueueArn: arn(queue.name) });
        assert.deepEqual(await attributes(queue, 'DelaySeconds', 'Policy'), { DelaySeconds: '0' });
        assert.equal(await attributes(queue), undefined);
        await refused('GetQueueAttributes', { QueueUrl: queue.QueueUrl, AttributeNames: ['All', 'Colour'] }, 'InvalidAttributeName', /Colour/);
        await refused('GetQueueAttributes', { QueueUrl: queue.QueueUrl, AttributeNames: 'All' }, 'InvalidParameterValue', /AttributeNames must be an array/);
    });

    it('VisibilityTimeout is the leaseTime that applies to the default group', async () => {
        const queue = await c.sqs.create(), { name, QueueUrl } = queue;
        await c.queen.post(`/api/v1/consumer-groups/__QUEUE_MODE__/queues/${name}/configure`, { options: { leaseTime: 77, retryLimit: 9 } });
        await c.sqs.ok('TagQueue', { QueueUrl, Tags: { a: '1' } });
        assert.deepEqual(await attributes(queue, 'VisibilityTimeout'), { VisibilityTimeout: '77' });
        await configure(queue, { protected: true });
        const set = { QueueUrl, Attributes: { VisibilityTimeout: '30' } };
        assert.match((await c.sqs.call('SetQueueAttributes', set)).text, /protected/);
        await configure(queue, { protected: false }, { override: true });
        await c.sqs.ok('SetQueueAttributes', set);
        assert.deepEqual(await attributes(queue, 'VisibilityTimeout'), set.Attributes);
        assert.deepEqual((await stored(name)).json.groupOptions, { __QUEUE_MODE__: { retryLimit: 9 } });
    });

    it('a FIFO queue is ordered, and its delay is delayedProcessing', async () => {
        const given = { ...FIFO, DelaySeconds: '7', ContentBasedDeduplication: 'true', DeduplicationScope: 'messageGroup', FifoThroughputLimit: 'perMessageGroupId' };
        const queue = await c.sqs.create(given);
        pick(await options(queue), { profile: 'none', leaseScope: undefined, delayedProcessing: 7, maxDeliveries: 0, dedupWindowSeconds: 0 });
        pick(await attributes(queue, 'All'), given);
        await refused('SetQueueAttributes', { QueueUrl: queue.QueueUrl, Attributes: { FifoQueue: 'false' } }, 'InvalidAttributeValue', /cannot be changed/);
        await refused('SetQueueAttributes', { QueueUrl: queue.QueueUrl, Attributes: { DeduplicationScope: 'queue' } }, 'InvalidAttributeValue', /needs Dedup/);
    });

    it('every worker finds a queue as soon as it exists, and looking creates none', async () => {
        const QueueName = unique(), looks = () => Promise.all(Array.from({ length: 8 }, () => c.sqs.call('GetQueueUrl', { QueueName })));
        for (const { code } of await looks()) assert.equal(code, 'QueueDoesNotExist');
        await refused('SetQueueAttributes', { QueueUrl: c.sqs.url(QueueName), Attributes: { DelaySeconds: '1' } }, 'QueueDoesNotExist', /does not exist/);
        assert.equal((await stored(QueueName)).status, 404);
        await c.queen.push(QueueName, ['a']);
        for (const { json } of await looks()) assert.deepEqual(json, { QueueUrl: c.sqs.url(QueueName) });
    });

    it('bad names, attributes and tags create nothing', async () => {
        for (const QueueName of ['', 'a b', 'a.b', 'é', 'x'.repeat(81), `${'x'.repeat(76)}.fifo`, '.fifo', 'a\n', 'a\0', 'x'.repeat(600), 7]) {
            await refused('CreateQueue', { QueueName, Attributes: String(QueueName).endsWith('.fifo') ? FIFO : {} }, 'InvalidParameterValue', /QueueName/);
        }
        await refused('CreateQueue', {}, 'MissingParameter', /QueueName/);
        const QueueName = unique();
        await refused('CreateQueue', { QueueName: `${QueueName}.fifo` }, 'InvalidParameterValue', /FifoQueue/);
        const value = (name, wrong, text) => wrong.map((each) => [{ Attributes: { [name]: each } }, 'InvalidAttributeValue', new RegExp(`${name}.*${text}`)]);
        for (const [input, code, text] of [
            ...value('VisibilityTimeout', ['-1', '43201', '1.5', '', 'soon', '99999999999', null], '0 to 43200'),
            ...value('MessageRetentionPeriod', ['59', '1209601'], '60 to 1209600'),
            ...value('DelaySeconds', ['901'], '0 to 900'),
            ...value('MaximumMessageSize', ['1023', '1048577'], '1024 to 1048576'),
            ...value('ReceiveMessageWaitTimeSeconds', ['21'], '0 to 20'),
            ...value('KmsDataKeyReusePeriodSeconds', ['59', '86401'], '60 to 86400'),
            ...value('FifoQueue', ['maybe'], 'true or false'),
            ...value('RedriveAllowPolicy', ['{', '[]', '['.repeat(4000), '{"a":"\\u0000"}'], 'JSON object'),
            ...value('RedriveAllowPolicy', [' '.repeat(4097)], '4096 bytes'),
            ...value('RedrivePolicy', ['{}', '{"deadLetterTargetArn":"name"}', redrive('x'.repeat(513))], 'ARN'),
            ...value('RedrivePolicy', [redrive('a', 0), redrive('a', 1001), redrive('a', 1.5)], '1 to 1000'),
            ...value('RedrivePolicy', ['{"maxReceives":1}'], 'only'),
            ...value('RedrivePolicy', [redrive(unique())], 'does not exist'),
            ...value('RedrivePolicy', [redrive(QueueName)], 'another queue'),
            [{ Attributes: FIFO }, 'InvalidParameterValue', /\.fifo/],
            [{ Attributes: { QueueArn: 'a' } }, 'InvalidAttributeName', /QueueArn/],
            [{ Attributes: { ContentBasedDeduplication: 'true' } }, 'InvalidAttributeName', /only to a FIFO/],
            [{ Attributes: 'none' }, 'InvalidParameterValue', /Attributes must be an object/],
            [{ tags: { '': 'a' } }, 'InvalidParameterValue', /1 to 128/],
            [{ tags: { a: 'x'.repeat(257) } }, 'InvalidParameterValue', /256/],
            [{ tags: { a: '\x1b' } }, 'InvalidParameterValue', /control/],
            [{ tags: { a: '\0' } }, 'InvalidParameterValue', /Unicode/],
        ]) await refused('CreateQueue', { QueueName, ...input }, code, text);
        assert.equal((await stored(QueueName)).status, 404);
    });

    it('CreateQueue compares only the given attributes with an existing queue', async () => {
        const { name: target } = await native({ profile: 'jobs' }), QueueName = unique().padEnd(80, '-');
        const Attributes = { VisibilityTimeout: '0', DelaySeconds: '5', RedrivePolicy: redrive(target), RedriveAllowPolicy: '{"redrivePermission":"denyAll"}' };
        for (const { QueueUrl } of await Promise.all([1, 2, 3].map(() => c.sqs.ok('CreateQueue', { QueueName, Attributes, tags: { a: '1' } })))) {
            assert.equal(QueueUrl, c.sqs.url(QueueName));
        }
        const queue = { name: QueueName, QueueUrl: c.sqs.url(QueueName) }, before = await options(queue);
        pick(await attributes(queue, 'All'), Attributes);
        for (const same of [{}, { DelaySeconds: '05', MaximumMessageSize: 1048576, KmsMasterKeyId: '' },
            { RedriveAllowPolicy: '{ "redrivePermission": "denyAll" }', RedrivePolicy: redrive(target, '3').replace('us-east-1', 'eu-west-1') }]) {
            await c.sqs.ok('CreateQueue', { QueueName, Attributes: same });
        }
        for (const [name, other] of Object.entries({ VisibilityTimeout: '1', DelaySeconds: '0', RedrivePolicy: redrive(target, 4), RedriveAllowPolicy: '', FifoQueue: 'true' })) {
            await refused('CreateQueue', { QueueName, Attributes: { [name]: other } }, 'QueueNameExists', new RegExp(name));
        }
        assert.match((await c.sqs.call('CreateQueue', { QueueName, tags: { a: '2' } })).headers['queen-warning'], /tags were ignored/);
        assert.deepEqual(await options(queue), before);
    });

    it('a native queue keeps its name and options', async () => {
        const queue = await native({ leaseTime: 77, retryLimit: 9 }, `${unique()}.a:b é/c`), before = await options(queue);
        assert.deepEqual(await c.sqs.ok('CreateQueue', { QueueName: queue.name }), { QueueUrl: queue.QueueUrl });
        await c.sqs.ok('TagQueue', { QueueUrl: queue.QueueUrl, Tags: { a: '1' } });
        assert.deepEqual(await options(queue), { ...before, sqs: { tags: { a: '1' } } });
        pick(await attributes(queue, 'All'), { VisibilityTimeout: '77', MessageRetentionPeriod: undefined, FifoQueue: undefined });
        const source = await c.sqs.create({ RedrivePolicy: redrive(queue.name) });
        assert.deepEqual(await c.sqs.ok('ListDeadLetterSourceQueues', { QueueUrl: queue.QueueUrl }), { queueUrls: [source.QueueUrl] });
    });

    it('SetQueueAttributes changes only what it names, and every worker obeys it at once', async () => {
        const [queue, target, fifo] = await Promise.all([c.sqs.create({ VisibilityTimeout: '0', ReceiveMessageWaitTimeSeconds: '3' }), c.sqs.create(), c.sqs.create(FIFO)]);
        const { QueueUrl } = queue, set = (Attributes) => c.sqs.ok('SetQueueAttributes', { QueueUrl, Attributes });
        const sends = () => Promise.all(Array.from({ length: 8 }, async () => (await c.sqs.call('SendMessage', { QueueUrl, MessageBody: 'x'.repeat(1025) })).status));
        const Attributes = { VisibilityTimeout: '1', MessageRetentionPeriod: '60', MaximumMessageSize: '1024', RedrivePolicy: redrive(target.name) };
        assert.deepEqual(await sends(), Array(8).fill(200));
        await ageQueue(c.instance, queue.name, '1 minute');
        await set(Attributes);
        assert.deepEqual(await sends(), Array(8).fill(400));
        const all = await attributes(queue, 'All');
        pick(all, { ...Attributes, ReceiveMessageWaitTimeSeconds: '3' });
        assert.ok(all.LastModifiedTimestamp > all.CreatedTimestamp);
        pick(await options(queue), { leaseTime: 1, retentionSeconds: 60 });

        await refused('SetQueueAttributes', { QueueUrl, Attributes: { DelaySeconds: '9', RedrivePolicy: redrive(fifo.name) } }, 'InvalidAttributeValue', /standard queue too/);
        await refused('SetQueueAttributes', { QueueUrl }, 'MissingParameter', /Attributes/);
        await set({ RedrivePolicy: '' });
        assert.deepEqual(await attributes(queue, 'RedrivePolicy', 'DelaySeconds'), { DelaySeconds: '0' });
        assert.deepEqual(await c.sqs.ok('ListDeadLetterSourceQueues', { QueueUrl: target.QueueUrl }), { queueUrls: [] });
    });

    it('concurrent changes of tags and attributes lose nothing', async () => {
        const queue = await native({}), { QueueUrl } = queue, many = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`<k'${i}>`, `"é${i}`]));
        assert.equal(await tags(queue), undefined);
        await Promise.all([c.sqs.ok('SetQueueAttributes', { QueueUrl, Attributes: { ReceiveMessageWaitTimeSeconds: '4' } }), configure(queue, { leaseTime: 44 }),
            ...Object.entries(many).map(([key, value]) => c.sqs.ok('TagQueue', { QueueUrl, Tags: { [key]: value } }))]);
        assert.deepEqual(await tags(queue), many);
        pick(await attributes(queue, 'All'), { ReceiveMessageWaitTimeSeconds: '4', VisibilityTimeout: '44' });
        await refused('TagQueue', { QueueUrl, Tags: { ...Array(39).fill('') } }, 'InvalidParameterValue', /51 tags, the limit is 50/);
        await refused('UntagQueue', { QueueUrl, TagKeys: [1] }, 'InvalidParameterValue', /TagKeys/);
        await c.sqs.ok('UntagQueue', { QueueUrl, TagKeys: ['absent', ...Object.keys(many).slice(1)] });
        assert.deepEqual(await tags(queue), { "<k'0>": '"é0' });
    });

    it('lists queues by prefix, page by page', async () => {
        const QueueNamePrefix = unique(), names = ['%', 'B', '_', 'a', 'é'].map((end) => QueueNamePrefix + end);
        await Promise.all(names.map((name) => native({}, name)));
        const list = (more) => c.sqs.ok('ListQueues', { QueueNamePrefix, ...more }), urls = names.map((name) => c.sqs.url(name));
        assert.deepEqual(await list(), { QueueUrls: urls });
        assert.deepEqual(await list({ QueueNamePrefix: names[0] }), { QueueUrls: [urls[0]] });
        assert.deepEqual(await list({ QueueNamePrefix: `${QueueNamePrefix}b` }), {});
        const first = await list({ MaxResults: 2 });
        assert.deepEqual(first.QueueUrls, urls.slice(0, 2));
        assert.deepEqual(await list({ MaxResults: 3, NextToken: first.NextToken }), { QueueUrls: urls.slice(2) });
        for (const MaxResults of [0, 1001]) await refused('ListQueues', { MaxResults }, 'InvalidParameterValue', /MaxResults/);
        for (const NextToken of ['nonsense', '616', 'ff', '00']) await refused('ListQueues', { NextToken }, 'InvalidParameterValue', /NextToken/);
    });

    it('a protected queue refuses changes', async () => {
        const queue = await native({ protected: true }), { QueueUrl } = queue, before = await options(queue);
        await refused('SetQueueAttributes', { QueueUrl, Attributes: { VisibilityTimeout: '5' } }, 'AccessDenied', /protected/);
        await refused('TagQueue', { QueueUrl, Tags: { a: '1' } }, 'AccessDenied', /protected/);
        await c.sqs.ok('UntagQueue', { QueueUrl, TagKeys: ['absent'] });
        assert.deepEqual(await options(queue), before);
    });

    it('speaks the Query encoding', async () => {
        const sqs = c.sqs.with({ encoding: 'query' }), QueueName = unique(), QueueUrl = c.sqs.url(QueueName);
        assert.ok((await sqs.ok('CreateQueue', { QueueName, Attributes: { DelaySeconds: 2 }, tags: { a: '<&>', b: '' } })).includes(`<QueueUrl>${QueueUrl}</QueueUrl>`));
        assert.match(await sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['DelaySeconds'] }), /<Attribute><Name>DelaySeconds<\/Name><Value>2<\/Value>/);
        await sqs.ok('UntagQueue', { QueueUrl, TagKeys: ['b'] });
        assert.match(await sqs.ok('ListQueueTags', { QueueUrl }), /Result><Tag><Key>a<\/Key><Value>&lt;&amp;&gt;<\/Value><\/Tag><\//);
        assert.ok((await sqs.ok('ListQueues', { QueueNamePrefix: QueueName, MaxResults: 5 })).includes(`Result><QueueUrl>${QueueUrl}</QueueUrl></`));
        assert.equal((await sqs.call('CreateQueue', { QueueName, Attributes: { DelaySeconds: 3 } })).code, 'QueueAlreadyExists');
    });

    it('the option sqs survives configure, and travels in a queue file', async () => {
        const target = await native({}), queue = await c.sqs.create({ DelaySeconds: '5', VisibilityTimeout: '0', RedrivePolicy: redrive(target.name) });
        await c.sqs.ok('TagQueue', { QueueUrl: queue.QueueUrl, Tags: { team: 'a' } });
        const file = (await c.queen.get(`/api/v1/export?queue=${queue.name}`)).json.queues[queue.name], { sqs, ...others } = file.options;
        const copy = unique(), apply = (entry) => c.queen.post('/api/v1/apply', { queues: { [copy]: entry } });
        assert.equal((await apply(file)).status, 200);
        assert.deepEqual(await options({ name: copy }), await options(queue));
        assert.match((await apply({ options: others })).text, /the file omits sqs/);

        await configure(queue, { leaseTime: 9 }, { mode: 'replace' });
        assert.deepEqual((await options(queue)).sqs, sqs);
        assert.deepEqual(await attributes(queue, 'VisibilityTimeout', 'DelaySeconds'), { VisibilityTimeout: '9', DelaySeconds: '5' });
    });

    it('configure ignores a bad option sqs, and says why', async () => {
        const queue = await native({ sqs: { attributes: { MaximumMessageSize: 2048 } } });
        for (const [sqs, error] of [
            ['text', /^sqs must be an object/], [{ tag: {} }, /only have the objects/], [{ tags: [] }, /only have the objects/], [{ tags: { a: 1 } }, /must be a string/],
            [{ attributes: { MaximumMessageSize: 'big' } }, /^sqs of queue .*MaximumMessageSize must be/], [{ attributes: { Colour: 'red' } }, /Colour/],
            [{ attributes: { RedrivePolicy: '' } }, /empty/], [{ attributes: { RedrivePolicy: redrive(queue.name) } }, /another queue/],
            [{ attributes: { RedrivePolicy: redrive('a').replace(':a"', ':%ff"') } }, /^sqs of queue/],
            [{ attributes: { DeduplicationScope: 'queue' } }, /only to a FIFO/],
            [{ attributes: { VisibilityTimeout: '5' } }, /leave it out/], [{ attributes: { DelaySeconds: '5' } }, /leave it out/],
        ]) assert.match((await configure(queue, { sqs })).json.error, error);
        assert.deepEqual(await attributes(queue, 'MaximumMessageSize'), { MaximumMessageSize: '2048' });
    });
});
