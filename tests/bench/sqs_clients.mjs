// Producers and consumers that speak the JSON encoding of SQS.
import { jsonClient } from './api_client.mjs';
import { consumerLoops } from './queen_clients.mjs';

export const WAIT_SECONDS = 20;

/** What an SDK adds to every request, with made-up values of the usual lengths. */
export const SDK_HEADERS = {
  'Accept-Encoding': 'identity',
  'User-Agent': 'bench/1.0'.padEnd(250, ' md/feature#1'),
  'X-Amz-Date': '20260101T000000Z',
  'x-amzn-query-mode': 'true',
  Authorization: `AWS4-HMAC-SHA256 Credential=${'K'.repeat(20)}/20260101/us-east-1/sqs/aws4_request, `
    + `SignedHeaders=content-type;host;x-amz-date;x-amz-target;x-amzn-query-mode, Signature=${'0'.repeat(64)}`,
  'amz-sdk-invocation-id': '00000000-0000-4000-8000-000000000000',
  'amz-sdk-request': 'attempt=1',
};

/** @typedef {(action: string, queue: string, input?: object) => Promise<any>} Act rejects unless the status is 2xx */

/** @param {string} url @returns {{act: Act, close: () => void}} */
export function sqsClient(url) {
  const { send, close } = jsonClient(url);
  /** @type {Act} */
  const act = (action, queue, input) => send('/',
    { ...(action === 'CreateQueue' ? { QueueName: queue } : { QueueUrl: `${url}/000000000000/${queue}` }), ...input },
    { ...SDK_HEADERS, 'Content-Type': 'application/x-amz-json-1.0', 'X-Amz-Target': `AmazonSQS.${action}` });
  return { act, close };
}

/** One long poll for one message, which is handled and deleted.
 * @param {Act} act @param {string} queue @param {import('./job_systems.mjs').Handler} handle @param {number} [seconds] */
export async function receiveOne(act, queue, handle, seconds = WAIT_SECONDS) {
  const { Messages = [] } = await act('ReceiveMessage', queue, { WaitTimeSeconds: seconds, AttributeNames: ['All'], MessageAttributeNames: ['All'] });
  for (const { Body, ReceiptHandle } of Messages) {
    await handle(JSON.parse(Body));
    await act('DeleteMessage', queue, { ReceiptHandle });
  }
}

/** A new standard queue. @param {string} url @param {string} queue @returns {Promise<import('./job_systems.mjs').JobSystem>} */
export async function sqsQueue(url, queue) {
  const { act, close } = sqsClient(url);
  await act('CreateQueue', queue);
  return {
    add: (jobs) => Promise.all(jobs.map((job) => act('SendMessage', queue, { MessageBody: JSON.stringify(job) }))),
    consume: async (consumers, handle) => consumerLoops(consumers, () => receiveOne(act, queue, handle), close),
  };
}
