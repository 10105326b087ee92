// A consumer loop over plain HTTP, for Node 26 or later. It runs until SIGTERM or Ctrl-C.
//
//   node consumer.mjs QUEUE GROUP
//
// QUEEN_URL is the broker's address, and QUEEN_TOKEN an optional bearer token.
// LEASE_SECONDS is how far ahead the lease is renewed.
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * @typedef {object} Message
 * @property {string} transactionId
 * @property {string} partitionId
 * @property {number} offset
 * @property {string} leaseId
 * @property {any} data
 */
/** @typedef {{status: 'completed' | 'failed' | 'retry', error?: string}} Outcome */

const { QUEEN_URL = 'http://127.0.0.1:6632', QUEEN_TOKEN, LEASE_SECONDS = '60' } = process.env;
const [queue = 'invoices', consumerGroup = 'billing'] = process.argv.slice(2);
const leaseSeconds = Number(LEASE_SECONDS);
const SIZE = { batch: '10', partitions: '1' }; // ten messages of one partition, or one job
const consumer = `${hostname()}:${process.pid}`; // reports show it as the holder of a lease
let stopping = false;

/**
 * Replace this with your own work, and throw to fail the message. A message can arrive twice, so make the work safe to repeat.
 * @param {Message} message
 * @param {AbortSignal} leaseLost
 */
async function work({ data }, leaseLost) {
    if (!(data.total > 0)) throw new Error('the total must be positive');
    await sleep((data.seconds ?? 0) * 1000, undefined, { signal: leaseLost });
}

/**
 * Sends a GET, or a POST if there is a body. Repeats it after 429, 5xx or a lost connection, and throws after another error status.
 * @param {string} path
 * @param {{body?: object, attempts?: number}} options
 * @returns {Promise<any>} the answer, or null after 204 or when the attempts are used up
 */
async function call(path, { body, attempts = 5 }) {
    for (let attempt = 0; attempt < attempts; attempt++) {
        const { status, text, retryAfter } = await fetch(`${QUEEN_URL}/api/v1/${path}`, {
            method: body ? 'POST' : 'GET',
            headers: { 'Content-Type': 'application/json', ...(QUEEN_TOKEN && { Authorization: `Bearer ${QUEEN_TOKEN}` }) },
            body: JSON.stringify(body),
            signal: AbortSignal.timeout(15000),
        })
            .then(async (answer) => ({ status: answer.status, text: await answer.text(), retryAfter: answer.headers.get('Retry-After') }))
            .catch((error) => ({ status: 0, text: String(error.cause ?? error), retryAfter: null }));
        if (status === 204) return null;
        if (status === 200) return JSON.parse(text);
        if (status !== 0 && status !== 429 && status < 500) throw new Error(`${path}: ${status} ${text}`);
        const pause = Number(retryAfter) || 2 ** attempt / 2;
        console.error(`${path}: ${status} ${text}; pausing for ${pause} s`);
        await sleep(pause * 1000);
    }
    return null;
}

/**
 * A refused ack or renewal has status 200 too, so read `success`. If `next` fails, it has no messages, and the poll meets the error.
 * @param {Message} message
 * @param {Outcome} outcome
 * @param {boolean} fetchNext whether the same request also pops
 * @returns {Promise<{accepted: boolean, next: Message[]}>}
 */
async function ack({ transactionId, partitionId, offset, leaseId }, outcome, fetchNext) {
    const acknowledgments = [{ transactionId, partitionId, offset, leaseId, ...outcome }];
    const next = fetchNext ? { queue, consumer, ...SIZE, leaseSeconds } : undefined;
    const answer = await call('ack/batch', { body: { consumerGroup, acknowledgments, next } });
    const accepted = (answer?.results ?? answer)?.[0].success === true;
    console.log(transactionId, accepted ? outcome.status : 'unconfirmed');
    return { accepted, next: answer?.next?.messages ?? [] };
}

/**
 * "retry" hands back this message and all later ones at once, and uses up no retry.
 * @param {Message} message
 * @param {AbortSignal} leaseLost
 * @returns {Promise<Outcome>}
 */
async function outcomeOf(message, leaseLost) {
    if (stopping || leaseLost.aborted) return { status: 'retry' };
    try {
        await work(message, leaseLost);
        return { status: 'completed' };
    } catch (error) {
        return leaseLost.aborted ? { status: 'retry' } : { status: 'failed', error: String(error) };
    }
}

/**
 * @param {Message[]} messages one partition's messages, in order and under one lease
 * @param {boolean} polled the lease lasts for the queue's leaseTime, which may be shorter than the timer's interval
 * @returns {Promise<Message[]>} the batch that the last ack has fetched
 */
async function consumeBatch(messages, polled) {
    const lost = new AbortController();
    const renew = async () => {
        const path = `lease/${encodeURIComponent(messages[0].leaseId)}/extend`;
        const answer = await call(path, { body: { seconds: leaseSeconds } }).catch(console.error);
        if (!answer?.success) lost.abort();
    };
    if (polled) await renew();
    const timer = setInterval(renew, leaseSeconds * 1000 / 3);
    try {
        for (const message of messages) {
            const outcome = await outcomeOf(message, lost.signal);
            const completed = outcome.status === 'completed', last = message === messages.at(-1);
            const { accepted, next } = await ack(message, outcome, completed && last && !stopping);
            // After a refusal or any other status, another consumer may have the rest of the batch.
            if (!accepted || !completed || last) return next;
        }
        return [];
    } finally {
        clearInterval(timer);
    }
}

for (const signal of ['SIGTERM', 'SIGINT']) {
    process.on(signal, () => {
        console.error('stopping');
        stopping = true;
    });
}

// The poll is short and never cancelled, because an answer that is already on its way carries a lease.
const query = new URLSearchParams({ consumerGroup, consumer, ...SIZE, wait: 'true', timeout: '5000' });
while (!stopping) {
    const answer = await call(`pop/queue/${encodeURIComponent(queue)}?${query}`, { attempts: 1 });
    let messages = answer?.messages ?? [];
    for (let polled = true; messages.length > 0; polled = false) messages = await consumeBatch(messages, polled);
}
