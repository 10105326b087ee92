// What 1.0.0 was the first to store.
import { jobRoutes } from '../../../lib/jobs.mjs';
import { Sqs } from '../../../lib/sqs.mjs';
import { assertKept, get, post, queen, succeeded, take } from './client.mjs';

export const OPEN_REPLAYS = "the open replays of a flow's member in two groups";

export const FORMAT_10 = {
    async 'the worker of a definition'() {
        const define = (id, uptimeMs, retryLimit) =>
            post(`/api/v1/workers/${id}/definitions?uptimeMs=${uptimeMs}`, { queues: { deployed: { options: { retryLimit } } } });
        await define('later', 0, 7);
        return async () => assertKept((await define('earlier', 86_400_000, 1)).queues.deployed.options, { retryLimit: 7 });
    },

    async 'the signs that only SQS has read a queue'() {
        const QueueName = 'read-by-sqs';
        const sqs = new Sqs(queen);
        await queen.push(QueueName, ['a']);
        await sqs.ok('ReceiveMessage', { QueueUrl: sqs.url(QueueName), WaitTimeSeconds: 20 });
        return async () => {
            await new Sqs(queen).ok('CreateQueue', { QueueName, Attributes: { VisibilityTimeout: '700' } });
            assertKept(await get(`/api/v1/resources/queues/${QueueName}`), { options: { leaseTime: 700 } });
        };
    },

    async [OPEN_REPLAYS]() {
        const queue = 'replayed-twice';
        const groups = ['g', 'h'].map((consumerGroup) => ({ consumerGroup, subscriptionMode: 'all' }));
        const item = (id, after) => ({ queue, transactionId: id, payload: id, flow: { key: queue, after } });
        await queen.configure(queue, { profile: 'jobs', jobHistory: false });
        await post('/api/v1/push', { items: [item('member'), item('last', 'completed')] });
        for (const group of groups) {
            await (await take(queue, ['member'], group)).ack([['member', 'dlq']]);
            succeeded(await jobRoutes(queen, queue).run('member', { consumerGroup: group.consumerGroup }));
        }
        return async () => {
            for (const group of groups) await (await take(queue, ['member'], group)).complete();
            await take(queue, ['last'], groups[0]);
        };
    },

    async 'a group that only a seek has made'() {
        const queue = 'only-sought';
        await queen.push(queue, ['before']);
        await post(`/api/v1/consumer-groups/g/queues/${queue}/seek`, { toEnd: true });
        await queen.push(queue, ['after'], 'later');
        return () => take(queue, ['after'], { consumerGroup: 'g', subscriptionMode: 'new' });
    },

    async 'a job that was given back unstarted'() {
        const queue = 'given-back';
        await queen.configure(queue, { profile: 'jobs' });
        await queen.push(queue, ['first', 'second']);
        const [{ transactionId, partitionId, leaseId }] = (await take(queue, ['first'], { batch: 1 })).messages;
        await post('/api/v1/ack', { transactionId, partitionId, leaseId, status: 'retry', unstarted: true });
        return async () => {
            const [message] = (await take(queue, ['first'], { batch: 1 })).messages;
            assertKept(message, { deliveryAttempt: 1 });
        };
    },

    async 'a worker that is stuck on one of its queues'() {
        const queues = [{ queue: 'served' }, { queue: 'stuck', stuck: true }];
        await post('/api/v1/workers/stuck', { kind: 'test', host: 'h', queues });
        return async () => {
            const [worker] = (await get('/api/v1/workers?queue=stuck')).workers;
            const stuckQueues = worker.state === 'lost' ? [] : ['stuck']; // after a slow upgrade
            assertKept(worker, { queues: ['served', 'stuck'], stuckQueues });
        };
    },
};
