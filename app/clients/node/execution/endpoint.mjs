// Answers the signed requests of `queenctl work --post`.
import { createHmac, timingSafeEqual } from 'node:crypto';
import { errorText } from '../errors.mjs';
import { fromJson } from '../http/json.mjs';
import { Attempt } from './attempt.mjs';
import { installGuards } from './stray_errors.mjs';

const SIGNATURE_SECONDS = 300;
const MAX_PAYLOAD_BYTES = 64 << 20;

/**
 * @param {import('../http/broker.mjs').Broker} broker
 * @param {import('../client/callers.mjs').Callers} callers
 * @param {import('../types.mjs').Handler} work
 * @param {string} [secret]
 * @returns {(request: import('node:http').IncomingMessage, response: import('node:http').ServerResponse) => Promise<void>}
 */
export function endpoint(broker, callers, work, secret) {
    // During a rotation there are two secrets, and the runner signs with both.
    const key = Buffer.from(/^\s*whsec_(\S+)/.exec(secret ?? '')?.[1] ?? '', 'base64');
    if (key.length === 0)
        throw new Error("QUEENCTL_WORK_SECRET must be the runner's secret: whsec_ and base64");
    let guarded = false;
    return async (request, response) => {
        /** @type {(status: number, text?: string, headers?: object) => void} */
        const answer = (status, text, headers) => {
            if (!response.headersSent)
                response
                    .writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8', ...headers })
                    .end(text);
        };
        if (request.readableEnded)
            return answer(500, 'mount the job handler before the body parser');
        let delivery;
        try {
            const body = await signedBody(request, key);
            if (!body) return answer(401, 'bad signature');
            delivery = deliveryOf(request, body);
        } catch {
            return answer(400, 'incomplete request');
        }
        if (!guarded) installGuards(); // An endpoint has no stop, so they stay.
        guarded = true;
        const attempt = new Attempt(broker, delivery);
        response.on('close', () => attempt.stop('the runner has closed the request'));
        const { queues } = await callers.current();
        const {
            status,
            resultJson,
            thrown,
            delaySeconds = 0,
        } = await attempt.run(work, await queues.isLastAttempt(delivery));
        if (status === 'completed')
            answer(resultJson === undefined ? 204 : 200, resultJson, {
                'Content-Type': 'application/json; charset=utf-8',
            });
        else if (status === 'retry')
            answer(429, 'postponed', { 'Retry-After': Math.ceil(delaySeconds) });
        else answer(status === 'dlq' ? 422 : 500, errorText(thrown));
    };
}

/** @type {(request: import('node:http').IncomingMessage, body: Buffer) => import('../types.mjs').Delivery} */
function deliveryOf(request, body) {
    const [queue, partition, transactionId, attempt, leaseId, consumerGroup, offset] = [
        'queue',
        'partition',
        'transaction-id',
        'attempt',
        'lease-id',
        'group',
        'offset',
    ].map((name) => decodeURIComponent(String(request.headers[`queen-job-${name}`])));
    return {
        queue,
        partition,
        transactionId,
        deliveryAttempt: Number(attempt),
        leaseId,
        consumerGroup,
        offset: Number(offset),
        data: fromJson(body.toString()),
    };
}

/** @type {(request: import('node:http').IncomingMessage, key: Buffer) => Promise<Buffer | undefined>} */
async function signedBody(request, key) {
    const {
        'webhook-id': id,
        'webhook-timestamp': time,
        'webhook-signature': signatures,
        'content-length': length,
    } = request.headers;
    if (!(
        Math.abs(Date.now() / 1000 - Number(time)) <= SIGNATURE_SECONDS &&
        Number(length) <= MAX_PAYLOAD_BYTES
    ))
        return undefined;
    const parts = [];
    for await (const part of request) parts.push(part);
    const body = Buffer.concat(parts);
    const expected = Buffer.from(
        `v1,${createHmac('sha256', key).update(`${id}.${time}.`).update(body).digest('base64')}`,
    );
    const given = String(signatures)
        .split(' ')
        .map((signature) => Buffer.from(signature));
    return given.some(
        (signature) => signature.length === expected.length && timingSafeEqual(signature, expected),
    )
        ? body
        : undefined;
}
