// SQS and the native API share their queues: queen.push, the runner, the job routes and the metrics.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobRoutes } from '../../lib/jobs.mjs';
import { until } from '../../lib/queen.mjs';
import { useSqs } from '../../lib/sqs.mjs';
import { finish } from '../ctl/program.mjs';

describe('an SQS queue and native jobs', () => {
    const c = useSqs({ workers: 1 });
    const create = () => c.sqs.create({ VisibilityTimeout: '3600' });
    const send = async (QueueUrl, MessageBody, more) => (await c.sqs.ok('SendMessage', { QueueUrl, MessageBody, ...more })).MessageId;
    const receive = (QueueUrl) => until(async () => (await c.sqs.ok('ReceiveMessage', { QueueUrl, WaitTimeSeconds: 20 })).Messages?.[0], 'a message', 60000);
    const remove = (QueueUrl, { ReceiptHandle }) => c.sqs.ok('DeleteMessage', { QueueUrl, ReceiptHandle });
    const stateOf = async (name, id) => (await jobRoutes(c.queen, name).get(id)).json.state;

    it('gives a message of queen.push to an SQS consumer', async () => {
        const { name, QueueUrl } = await create();
        await c.instance.psql(`begin; select queen.push('${name}', null, '{"id": 41}'::json, 'order-41'); rollback`);
        await c.instance.psql(`select queen.push('${name}', null, '{"id":42,"total":1.50}'::json, 'order-42')`);
        const message = await receive(QueueUrl);
        assert.deepEqual([message.MessageId, message.Body], ['order-42', '{"id":42,"total":1.50}']);
        assert.equal(await stateOf(name, 'order-42'), 'running');
        await remove(QueueUrl, message);
        assert.equal(await stateOf(name, 'order-42'), 'completed');
        assert.deepEqual(await c.sqs.ok('ReceiveMessage', { QueueUrl }), {});
    });

    it('gives an SQS message to queenctl work, and then to no SQS consumer', async () => {
        const { name, QueueUrl } = await create();
        const ids = [
            await send(QueueUrl, '{"to":"ada"}', { MessageAttributes: { locale: { DataType: 'String', StringValue: 'it' } } }),
            await send(QueueUrl, 'plain "text"'),
        ];
        const { out, err } = await finish(c, ['work', name, '--until-empty', '--', 'sh', '-c', 'echo "$QUEEN_JOB_TRANSACTION_ID $(cat) $QUEEN_JOB_HEADER_LOCALE"']);
        for (const line of [`${ids[0]} {"to":"ada"} it\n`, `${ids[1]} "plain \\"text\\"" \n`]) assert.ok((out + err).includes(line), out + err);
        for (const id of ids) assert.equal(await stateOf(name, id), 'completed');
        assert.deepEqual(await c.sqs.ok('ReceiveMessage', { QueueUrl }), {});
    });

    it('shows the same counts in the job routes, the metrics and the attributes', async () => {
        const { name, QueueUrl } = await create();
        const metrics = async () => (await c.queen.get('/metrics/prometheus')).text;
        const totals = (text) => ['push', 'pop', 'ack'].map((kind) => Number(new RegExp(`^queen_process_${kind}_messages_total\\S* (\\d+)$`, 'm').exec(text)[1]));
        const before = totals(await metrics());
        const ids = { completed: await send(QueueUrl, 'a') };
        await remove(QueueUrl, await receive(QueueUrl));
        ids.running = await send(QueueUrl, 'b');
        await receive(QueueUrl);
        ids.ready = await send(QueueUrl, 'c');
        await send(QueueUrl, 'd');
        ids.scheduled = await send(QueueUrl, 'e', { DelaySeconds: 900 });

        for (const [state, id] of Object.entries(ids)) assert.equal(await stateOf(name, id), state);
        const counts = { scheduled: 1, ready: 2, running: 1, retrying: 0, completed: 1, dead: 0, cancelled: 0 };
        assert.deepEqual((await jobRoutes(c.queen, name).list()).json.counts, counts);
        const { Attributes } = await c.sqs.ok('GetQueueAttributes', { QueueUrl, AttributeNames: ['All'] });
        assert.deepEqual(['', 'NotVisible', 'Delayed'].map((end) => Attributes[`ApproximateNumberOfMessages${end}`]), ['2', '1', '1']);

        await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.queuesUpdated > 0, 'a measurement');
        let text;
        await until(async () => (text = await metrics()).includes('\nqueen_jobs{'), "a scrape has the database's part");
        const samples = text.matchAll(new RegExp(`^queen_jobs{queue="${name}",.*state="(\\w+)"} (\\d+)$`, 'gm'));
        assert.deepEqual(Object.fromEntries([...samples].map(([, state, count]) => [state, Number(count)])), counts);
        assert.deepEqual(totals(text).map((total, i) => total - before[i]), [5, 2, 1]);
    });
});
