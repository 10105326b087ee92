// The test's side of the producers in programs/, and of the queues that they fill.
import { until } from '../../lib/wait.mjs';

export const PATIENCE_MS = 120000;

/* Starts a producer, and returns a function that sends one job and resolves to the producer's answer: "sent", or an error. */
export function startProducer(clients, command) {
    const producer = clients.start(command);
    const waiting = [];
    let answered = 0;
    producer.child.stdout.on('data', () => {
        const lines = producer.out.split('\n').slice(0, -1);
        for (; answered < lines.length; answered++) waiting.shift()?.(lines[answered]);
    });
    const ended = producer.ended.then(() => Promise.reject(new Error(`the producer ended: ${producer.output()}`)));
    ended.catch(() => {});
    return (job) => {
        producer.child.stdin.write(`${JSON.stringify({ delay: 0, ...job })}\n`);
        return Promise.race([ended, new Promise((resolve) => waiting.push(resolve))]);
    };
}

/* Waits until a queue holds so many messages, visible or not. call(action, input) resolves to the answer's JSON. */
export function holds(call, QueueUrl, count) {
    const AttributeNames = ['', 'NotVisible', 'Delayed'].map((end) => `ApproximateNumberOfMessages${end}`);
    let counts;
    return until(async () => {
        counts = (await call('GetQueueAttributes', { QueueUrl, AttributeNames })).Attributes;
        return AttributeNames.reduce((sum, name) => sum + Number(counts[name]), 0) === count;
    }, () => `${QueueUrl} holds ${count}, not ${JSON.stringify(counts)}`, PATIENCE_MS);
}
