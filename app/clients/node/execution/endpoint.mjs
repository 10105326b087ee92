// Answers the signed requests of `queenctl work --post`.
import { createHmac, timingSafeEqual } from 'node:crypto';
import { errorText } from '../errors.mjs';
import { fromJson } from '../http/json.mjs';
import { Attempt } from './attempt.mjs';
import { installGuards } from './stray_errors.mjs';

// The build may run without Node's types, and tsc then garbles the names of an import tag.
/**
 * @typedef {import('node:http').IncomingMessage} IncomingMessage
 * @typedef {import('node:http').ServerResponse} ServerResponse
 */

const SIGNATURE_SECONDS = 300;
const MAX_PAYLOAD_BYTES = 64 << 20;

/**
 * @param {import('../http/broker.mjs').Broker} broker
 * @param {import('../client/callers.mjs').Callers} callers
 * @param {import('../types.mjs').Handler} work
 * @param {string} [secret]
 * @returns {(request: IncomingMessage, response: ServerResponse) => Promise<void>}
 */
export function endpoint(broker, callers, work, secret) {
    const key = keyOf(secret);
    let guarded = false;
    return async (request, response) => {
        if (request.readableEnded) {
            return answer(response, 500, 'mount the job handler before the body parser');
        }
        let delivery;
        try {
            const body = await signedBody(request, key);
            if (!body) return answer(response, 401, 'bad signature');
            delivery = deliveryOf(request, body);
        } catch {
            return answer(response, 400, 'incomplete request');
        }
        if (!guarded) installGuards(); // An endpoint has no stop, so they stay.
        guarded = true;
        const attempt = new Attempt(broker, delivery);
        response.on('close', () => attempt.stop('the runner has closed the request'));
        const { queues } = await callers.current();
        const lastAttempt = await queues.isLastAttempt(delivery);
        answerWithOutcome(response, await attempt.run(work, lastAttempt));
    };
}

/**
 * During a rotation there are two secrets. The runner signs with both, so the first is enough.
 * @param {string} [secret]
 */
function keyOf(secret) {
    const match = /^\s*whsec_(\S+)/.exec(secret ?? '');
    const key = Buffer.from(match?.[1] ?? '', 'base64');
    if (key.length === 0) {
        throw new Error("QUEENCTL_WORK_SECRET must be the runner's secret: whsec_ and base64");
    }
    return key;
}

/**
 * @param {ServerResponse} response
 * @param {number} status
 * @param {string} [text]
 * @param {object} [headers]
 */
function answer(response, status, text, headers) {
    if (response.headersSent) return;
    response
        .writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8', ...headers })
        .end(text);
}

/**
 * @param {ServerResponse} response
 * @param {import('./attempt.mjs').Outcome} outcome
 */
function answerWithOutcome(response, { status, resultJson, thrown, delaySeconds = 0 }) {
    if (status === 'completed') {
        const headers = { 'Content-Type': 'application/json; charset=utf-8' };
        answer(response, resultJson === undefined ? 204 : 200, resultJson, headers);
    } else if (status === 'retry') {
        answer(response, 429, 'postponed', { 'Retry-After': Math.ceil(delaySeconds) });
    } else {
        answer(response, status === 'dlq' ? 422 : 500, errorText(thrown));
    }
}

/**
 * @param {IncomingMessage} request
 * @param {Buffer} body
 * @returns {import('../types.mjs').Delivery}
 */
function deliveryOf(request, body) {
    /** @param {string} name */
    const header = (name) => decodeURIComponent(String(request.headers[`queen-job-${name}`]));
    return {
        queue: header('queue'),
        partition: header('partition'),
        transactionId: header('transaction-id'),
        deliveryAttempt: Number(header('attempt')),
        leaseId: header('lease-id'),
        consumerGroup: header('group'),
        offset: Number(header('offset')),
        data: fromJson(body.toString()),
    };
}

/**
 * @param {IncomingMessage} request
 * @param {Buffer} key
 * @returns {Promise<Buffer | undefined>} undefined unless the request has a valid signature
 */
async function signedBody(request, key) {
    const { headers } = request;
    const time = headers['webhook-timestamp'];
    const isRecent = Math.abs(Date.now() / 1000 - Number(time)) <= SIGNATURE_SECONDS;
    const fits = Number(headers['content-length']) <= MAX_PAYLOAD_BYTES;
    if (!isRecent || !fits) return undefined;

    const parts = [];
    for await (const part of request) parts.push(part);
    const body = Buffer.concat(parts);

    const hmac = createHmac('sha256', key).update(`${headers['webhook-id']}.${time}.`).update(body);
    const expected = Buffer.from(`v1,${hmac.digest('base64')}`);
    for (const signature of String(headers['webhook-signature']).split(' ')) {
        const given = Buffer.from(signature);
        const matches = given.length === expected.length && timingSafeEqual(given, expected);
        if (matches) return body;
    }
    return undefined;
}
