// What all SQS actions share: errors, addresses, batches, warnings and labels, in both encodings.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, until } from '../../lib/queen.mjs';
import { rawConnect } from '../../lib/raw_socket.mjs';
import { answersOf, useSqs } from '../../lib/sqs.mjs';

const c = useSqs();
const QUERY = { encoding: 'query' };
const stored = async (queue) => (await c.queen.pop(queue, { batch: 100, partitions: 100, autoAck: true })).text.match(/"data":"[^"]*"/g)?.map((data) => data.slice(8, -1)).sort() ?? [];

describe('an error', () => {
    it('has both of its names in JSON, and the second in XML', async () => {
        const input = { QueueUrl: c.sqs.url('<no&such>'), MessageBody: 'a' };
        const { status, headers, json } = await c.sqs.call('SendMessage', input);
        assert.deepEqual([status, headers['content-type'], headers['x-amzn-query-error']], [400, 'application/x-amz-json-1.0', 'AWS.SimpleQueueService.NonExistentQueue;Sender']);
        assert.deepEqual(json, { __type: 'com.amazonaws.sqs#QueueDoesNotExist', message: 'the queue "<no&such>" does not exist' });
        assert.equal(headers['x-amzn-requestid'], headers['x-request-id']);
        const xml = await c.sqs.call('SendMessage', input, QUERY);
        assert.deepEqual([xml.status, xml.code], [400, 'AWS.SimpleQueueService.NonExistentQueue']);
        assert.match(xml.headers['content-type'], /^text\/xml/);
        assert.match(xml.text, /<Type>Sender<.*&lt;no&amp;such/s);
    });

    it('tells an unknown action from one that is not supported', async () => {
        for (const [encoding, prefix] of [['json', ''], ['query', 'AWS.SimpleQueueService.']]) {
            assert.equal((await c.sqs.call('Publish', {}, { encoding })).code, 'InvalidAction');
            for (const action of ['AddPermission', 'RemovePermission', 'StartMessageMoveTask', 'CancelMessageMoveTask', 'ListMessageMoveTasks']) {
                assert.equal((await c.sqs.call(action, {}, { encoding })).code, `${prefix}UnsupportedOperation`);
            }
        }
        assert.equal((await c.sqs.call('', 'Version=2012-11-05', QUERY)).code, 'MissingParameter');
    });

    it('is given for a body or an address that cannot be read', async () => {
        for (const [input, code] of [
            ['{"QueueUrl":', 'InvalidParameterValue'], ['[1]', 'InvalidParameterValue'], [{ QueueUrl: 5 }, 'InvalidParameterValue'],
            ['{"QueueUrl":"a","QueueUrl":"b"}', 'InvalidParameterValue'], ['', 'MissingParameter'], [{ QueueUrl: '' }, 'MissingParameter'],
            ...['http://host:1', 'http://host/', '/', 'arn:aws:sqs', 'http://host/0/%zz', 'http://host/0/a%00', 'http://host/0/%ff', 'x'.repeat(513)].map((QueueUrl) => [{ QueueUrl }, 'InvalidAddress']),
        ]) {
            const answer = await c.sqs.call('SendMessage', input);
            assert.deepEqual([answer.status, answer.code], [400, code], JSON.stringify(input));
        }
    });
});

describe('a queue', () => {
    it('is named by the last part of a URL or ARN, or by the path', async () => {
        const { name, QueueUrl } = await c.sqs.create(), other = await c.sqs.create();
        const addresses = [QueueUrl, `${QueueUrl}/`, `${QueueUrl}?a=/b`, `https://sqs.example.test/123456789012/${name}`, `arn:aws:sqs:eu-west-1:1:${name}`, name];
        for (const address of addresses) await c.sqs.ok('SendMessage', { QueueUrl: address, MessageBody: 'a' }, { path: `/000000000000/${other.name}` });
        for (const encoding of ['json', 'query']) await c.sqs.ok('SendMessage', { MessageBody: 'a' }, { encoding, path: `/000000000000/${name}` });
        assert.equal((await stored(name)).length, addresses.length + 2);
        assert.deepEqual(await stored(other.name), []);
    });

    it('has a URL with the host of the request, and both of its addresses survive any native name', async () => {
        const name = `${unique()} a/b:c%41?é`;
        assert.equal((await c.queen.post('/api/v1/configure', { queue: name, options: { profile: 'jobs' } })).status, 200);
        const { QueueUrl } = await c.sqs.ok('GetQueueUrl', { QueueName: name }, { headers: { Host: 'mq.example.internal:81' } });
        assert.equal(QueueUrl, `http://mq.example.internal:81/000000000000/${encodeURIComponent(name)}`);
        const { QueueArn } = (await c.sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['QueueArn'] })).Attributes;
        assert.equal(QueueArn, `arn:aws:sqs:us-east-1:000000000000:${encodeURIComponent(name)}`);
        await c.sqs.ok('SendMessage', { QueueUrl: QueueArn, MessageBody: 'a' });
        assert.deepEqual(await stored(name), ['a']);
    });

    it('has a URL even for a request without a Host header', async (t) => {
        const { name } = await c.sqs.create(), body = JSON.stringify({ QueueName: name });
        const connection = await rawConnect(c.instance.url);
        t.after(() => connection.close());
        connection.write(`POST / HTTP/1.0\r\nX-Amz-Target: AmazonSQS.GetQueueUrl\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
        assert.match(String((await connection.response()).body), /"http:\/\/[^/]+\/000000000000\//);
    });
});

describe('a batch', () => {
    const entries = (...ids) => ids.map((Id) => ({ Id, MessageBody: 'a' }));

    it('is refused as a whole for the number or the ids of its entries', async () => {
        const { name, QueueUrl } = await c.sqs.create();
        for (const [Entries, code] of [
            [undefined, 'EmptyBatchRequest'], [[], 'EmptyBatchRequest'], [entries(...'abcdefghijk'), 'TooManyEntriesInBatchRequest'],
            [entries('a', 'b', 'a'), 'BatchEntryIdsNotDistinct'], [[...entries('a'), 'b'], 'InvalidParameterValue'], [{}, 'InvalidParameterValue'],
            ...['', 'a b', 'é', 'x'.repeat(81), 1, undefined].map((id) => [entries('a', id), 'InvalidBatchEntryId']),
        ]) {
            const answer = await c.sqs.call('SendMessageBatch', { QueueUrl, Entries });
            assert.deepEqual([answer.status, answer.code], [400, code], JSON.stringify(Entries));
        }
        assert.deepEqual(await stored(name), []);
    });

    it('answers 200 with the entries that have succeeded and those that have failed', async () => {
        const { name, QueueUrl } = await c.sqs.create();
        const Entries = [...entries(...'abcdefgh', 'x'.repeat(80)), { Id: 'late', MessageBody: 'b', DelaySeconds: -1 }];
        const { Successful, Failed } = await c.sqs.ok('SendMessageBatch', { QueueUrl, Entries });
        assert.deepEqual(Successful.map(({ Id }) => Id), Entries.slice(0, 9).map(({ Id }) => Id));
        assert.deepEqual(Failed.map(({ Id, Code, SenderFault }) => [Id, Code, SenderFault]), [['late', 'InvalidParameterValue', true]]);
        assert.equal((await stored(name)).length, 9);
    });
});

describe('a request', () => {
    it('gets a warning for each field that is not used, and for no other', async () => {
        for (const encoding of ['json', 'query']) {
            const { QueueUrl } = await c.sqs.create(); // the worker must look it up first
            const warning = async (action, input) => (await c.sqs.call(action, { QueueUrl, ...input }, { encoding })).headers['queen-warning'];
            assert.match(await warning('SendMessageBatch', { Colour: 'red', Entries: [{ Id: 'a', MessageBody: 'a', Size: 1 }] }), /"Colour" is not used.*"Size" is not used/);
            assert.equal(await warning('SendMessageBatch', { Entries: [{ Id: 'a', MessageBody: 'a' }] }), undefined);
            assert.equal(await warning('SendMessage', { MessageBody: 'a' }), undefined);
        }
    });

    it('is counted and logged under its action, and a long poll apart', async () => {
        const { QueueUrl } = await c.sqs.create(), missing = unique();
        const counts = () => Promise.all([['SendMessage', 200], ['TagQueue', 400], ['ReceiveMessage', 200], ['ReceiveMessage', 200, true]].map((labels) => answersOf(c.queen, ...labels)));
        const before = await counts();
        for (const encoding of ['json', 'query']) {
            await c.sqs.ok('SendMessage', { QueueUrl, MessageBody: 'a' }, { encoding });
            await c.sqs.ok('ReceiveMessage', { QueueUrl, WaitTimeSeconds: 20 }, { encoding });
            await c.sqs.call('TagQueue', { QueueUrl: missing }, { encoding });
        }
        await c.sqs.ok('ReceiveMessage', { QueueUrl });
        assert.deepEqual((await counts()).map((count, i) => count - before[i]), [2, 2, 1, 2]);
        await until(async () => { // the log has a rate limit
            await c.sqs.call('TagQueue', { QueueUrl: missing });
            return new RegExp(`route="?/sqs/TagQueue.* queue="?${missing}.*does not exist`).test(c.instance.log('worker'));
        }, 'the failure is logged');
    });

    it('without the headers of SQS, or to a native route, is served as before', async () => {
        const headers = { 'X-Amz-Target': 'AmazonSQS.ListQueues' }, queue = unique();
        assert.match((await c.queen.get('/', { headers })).text, /<title>Queen/);
        for (const [target, other] of [['/', {}], ['/sqs', {}], ['/.queen/sqs', headers], ['/', { 'X-Amz-Target': 'DynamoDB_20120810.Scan' }], ['/', { Authorization: 'AWS4-HMAC-SHA256 Credential=a/b/c/sns/aws4_request' }]]) {
            assert.equal((await c.queen.post(target, {}, { headers: other })).json.code, 'no_such_route', target);
        }
        assert.equal((await c.queen.post('/api/v1/push', { items: [{ queue, payload: 'a' }] }, { headers })).status, 201);
    });
});
