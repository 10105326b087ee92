// A worker with sqs-consumer, and its producer. sqs_frameworks.test.mjs describes the commands.
import { createInterface } from 'node:readline';
import { CreateQueueCommand, SendMessageCommand } from '@aws-sdk/client-sqs';
import { Consumer } from 'sqs-consumer';
import { sqs } from './queues.mjs';

const { QueueUrl } = await sqs.send(new CreateQueueCommand({ QueueName: 'consumer' }));

async function handleMessage(message) {
    const response = await fetch(process.env.HANDLER, { method: 'POST', body: message.Body });
    if (!response.ok) throw new Error('the job failed');
    return message;
}

if (process.argv[2] === 'send') {
    for await (const line of createInterface(process.stdin)) {
        const { text, delay } = JSON.parse(line);
        await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: text, DelaySeconds: delay }));
        console.log('sent');
    }
} else {
    Consumer.create({ sqs, queueUrl: QueueUrl, handleMessage }).on('error', (error) => {
        console.error(error);
        process.exit(1);
    }).start();
}
