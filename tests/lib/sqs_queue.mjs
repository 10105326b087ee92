// One SQS queue, as a consumer uses it.
import assert from 'node:assert/strict';
import { expireLeases } from './internals/cursors.mjs';
import { hastenJobs } from './jobs.mjs';
import { unique } from './queen.mjs';

export const FIFO = { FifoQueue: 'true', ContentBasedDeduplication: 'true' };
export const HOUR = 3600;

export const bodies = (messages) => messages.map((m) => m.Body);
export const receiveCounts = (messages) => messages.map((m) => Number(m.Attributes.ApproximateReceiveCount));

export function assertSqsError(answer, code, pattern = /./) {
    assert.deepEqual([answer.status, answer.code], [400, code], answer.text);
    assert.match(answer.json.message, pattern);
}

export class SqsQueue {
    constructor(sqs, name) {
        Object.assign(this, { sqs, name, queen: sqs.queen, QueueUrl: sqs.url(name) });
    }

    /* No message returns by itself, unless the attributes say so. */
    static async create(sqs, attributes) {
        return new SqsQueue(sqs, (await sqs.create({ VisibilityTimeout: `${HOUR}`, ...attributes })).name);
    }

    static async native(sqs, options) {
        const name = unique();
        await sqs.queen.configure(name, { leaseTime: HOUR, ...options });
        return new SqsQueue(sqs, name);
    }

    /* The same queue through another client. */
    via(sqs) {
        return new SqsQueue(sqs, this.name);
    }

    call(action, input, options) {
        return this.sqs.call(action, { QueueUrl: this.QueueUrl, ...input }, options);
    }

    ok(action, input, options) {
        return this.sqs.ok(action, { QueueUrl: this.QueueUrl, ...input }, options);
    }

    /* In a FIFO queue, a body's first letter is its group. */
    async send(...texts) {
        const Entries = texts.map((MessageBody, i) => ({ Id: `e${i}`, MessageBody, MessageGroupId: this.name.endsWith('.fifo') ? MessageBody[0] : undefined }));
        assert.equal((await this.ok('SendMessageBatch', { Entries })).Successful.length, texts.length);
    }

    /* A native push of strings, which are also their ids. */
    async push(partition, ...texts) {
        const answer = await this.queen.pushItems(texts.map((text) => ({ queue: this.name, partition, transactionId: text, payload: text })));
        assert.equal(answer.status, 201, answer.text);
    }

    /* Fails on a warning, with which the endpoint reports an error of a receive. */
    async receive(input, options) {
        const answer = await this.call('ReceiveMessage', { MaxNumberOfMessages: 10, AttributeNames: ['All'], ...input }, options);
        assert.deepEqual([answer.status, answer.headers['queen-warning']], [200, undefined], answer.text);
        return answer.json.Messages ?? [];
    }

    poll(input, options) {
        return this.receive({ WaitTimeSeconds: 20, ...input }, options);
    }

    delete({ ReceiptHandle }) {
        return this.call('DeleteMessage', { ReceiptHandle });
    }

    hide({ ReceiptHandle }, VisibilityTimeout) {
        return this.call('ChangeMessageVisibility', { ReceiptHandle, VisibilityTimeout });
    }

    async deleteAll(messages) {
        const result = await this.ok('DeleteMessageBatch', { Entries: messages.map(({ ReceiptHandle }, i) => ({ Id: `e${i}`, ReceiptHandle })) });
        assert.equal(result.Successful.length, messages.length, JSON.stringify(result));
    }

    /* Lets every visibility timeout run out. */
    async expire() {
        await expireLeases(this.queen.instance, this.name);
        await hastenJobs(this.queen, this.name, 'retrying');
        await hastenJobs(this.queen, this.name, 'running');
    }

    /* As the Jobs page shows it. */
    async job({ MessageId }) {
        return (await this.queen.get(`/api/v1/jobs/${this.name}/${MessageId}`)).json;
    }

    async why() {
        return (await this.queen.get(`/api/v1/resources/queues/${this.name}/why`)).json;
    }
}
