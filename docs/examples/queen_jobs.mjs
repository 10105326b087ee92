// Queen's background jobs for Node 18 or later, without dependencies. Copy this file into your application.
// It adds, reads and cancels jobs, and answers the requests of `queenctl work --post`, which does all retrying.
import { createHmac, randomUUID, timingSafeEqual } from 'node:crypto';

const REQUEST_SECONDS = 40; // Longer than a poll, and than the broker's own time limit.
const POLL_SECONDS = 30;
const SIGNATURE_SECONDS = 300;
const MAX_PAYLOAD_BYTES = 64 << 20;

/**
 * @typedef {object} AddOptions
 * @property {string} [id] makes the call safe to repeat within the dedup window; with a delay, the queue needs postponeByPush=false
 * @property {number} [delaySeconds]
 * @property {string} [uniqueKey] adds nothing while a job with this key waits
 *
 * @typedef {object} Job The main fields; openapi.yaml has all.
 * @property {'scheduled' | 'ready' | 'running' | 'retrying' | 'completed' | 'dead' | 'cancelled'} state
 * @property {string | null} consumerGroup
 * @property {unknown} data the payload; null once retention has deleted it
 * @property {string | null} lastError
 * @property {unknown} [progress]
 * @property {unknown} [result] needs the runner's --keep-result
 *
 * @typedef {object} RunningJob
 * @property {string} id
 * @property {number} attempt 1 for the first
 * @property {AbortSignal} signal aborts after a cancel, the runner's --timeout or the loss of the runner
 * @property {(value: unknown) => Promise<void>} progress stores any JSON up to 1 KiB; rejects if the job must stop
 */

/** The broker has refused a request. */
export class QueenError extends Error {
    name = 'QueenError';

    /**
     * @param {number} status
     * @param {string} text
     */
    constructor(status, text) {
        super(`Queen answered ${status}: ${text}`);
        this.status = status;
        /** @type {{ code?: string, state?: string, error?: string }} */
        this.answer = {};
        try {
            this.answer = JSON.parse(text) ?? {};
        } catch {
            // A proxy's error page has no fields.
        }
    }
}

/** Thrown by a handler when a retry cannot help. With the runner's --dead-on 422, the job becomes a dead letter. */
export class PermanentError extends Error {
    name = 'PermanentError';
}

export class Jobs {
    #url;
    #token;

    /** @param {{ url?: string, token?: string }} [options] */
    constructor({ url = process.env.QUEEN_URL || 'http://127.0.0.1:6632', token = process.env.QUEEN_TOKEN } = {}) {
        this.#url = url.replace(/\/+$/, '');
        this.#token = token;
    }

    /**
     * @param {string} queue
     * @param {unknown} payload
     * @param {AddOptions} [options]
     * @returns {Promise<string>} the id of the new job, or of the one that has this id or key already
     */
    async add(queue, payload, options = {}) {
        const { id, delaySeconds, uniqueKey } = checked(queue, options);
        const [result] = await this.#request('push', { items: [{ queue, payload, transactionId: id, delaySeconds, uniqueKey }] });
        if (result.status === 'failed') throw new Error(`Queen did not store the job: ${result.error}`);
        return result.transaction_id;
    }

    /**
     * Adds the job when the client's open transaction commits. The client must be connected to Queen's database.
     * @param {{ query(text: string, values: unknown[]): Promise<unknown> }} client such as one of node-postgres
     * @param {string} queue
     * @param {unknown} payload
     * @param {AddOptions} [options]
     * @returns {Promise<string>} the id, which finds no job if another one with the key was waiting
     */
    async addInTransaction(client, queue, payload, options = {}) {
        const { id, delaySeconds, uniqueKey } = checked(queue, options);
        // The second argument is the key, or else a null partition.
        await client.query(`select queen.${uniqueKey == null ? 'push' : 'push_unique'}($1::text, $2::text, $3::text, $4::text, $5::float8)`,
            [queue, uniqueKey ?? null, JSON.stringify(payload), id, delaySeconds ?? null]);
        return id;
    }

    /** @type {(queue: string, id: string) => Promise<Job | null>} */
    get = (queue, id) => this.#find(jobPath(queue, id));

    /**
     * Waits until the job is completed, dead or cancelled.
     * @param {string} queue
     * @param {string} id
     * @param {number} [seconds] after this time, the job is returned in its current state
     * @returns {Promise<Job | null>} null if the job has not appeared
     */
    async wait(queue, id, seconds = 30) {
        const deadline = performance.now() + seconds * 1000;
        for (let group = '';;) {
            const timeout = Math.ceil(Math.max(1, Math.min(deadline - performance.now(), POLL_SECONDS * 1000)));
            const job = await this.#find(`${jobPath(queue, id)}?wait=true&timeout=${timeout}&consumerGroup=${encodeURIComponent(group)}`);
            group = job?.consumerGroup ?? group; // The queue may get a second group.
            if (performance.now() >= deadline || (job && ['completed', 'dead', 'cancelled'].includes(job.state))) return job;
        }
    }

    /**
     * Cancels the job, even if it is running.
     * @param {string} queue
     * @param {string} id
     * @returns {Promise<boolean>} false if it is completed, dead or unknown
     */
    async cancel(queue, id) {
        try {
            return await this.#find(`${jobPath(queue, id)}/cancel`, { running: true }) !== null;
        } catch (error) {
            if (error instanceof QueenError && ['completed', 'dead'].includes(error.answer.state ?? '')) return false;
            throw error;
        }
    }

    /**
     * Turns a function into a request listener for Express or node:http. Mount it before any body parser.
     * What the function returns is the job's result, and what it throws is the job's error.
     * @template Payload
     * @param {(payload: Payload, job: RunningJob) => unknown} work
     * @param {string} [secret] the runner's, which keeps others from calling the function
     * @returns {(request: import('node:http').IncomingMessage, response: import('node:http').ServerResponse) => Promise<void>}
     */
    handler(work, secret = process.env.QUEENCTL_WORK_SECRET) {
        // During a rotation there are two secrets, and the runner signs with both.
        const key = Buffer.from(/^\s*whsec_(\S+)/.exec(secret ?? '')?.[1] ?? '', 'base64');
        if (key.length === 0) throw new Error("QUEENCTL_WORK_SECRET must be the runner's secret: whsec_ and base64");
        return async (request, response) => {
            /** @type {(status: number, text?: string, type?: string) => void} */
            const answer = (status, text, type = 'text/plain') => void response.writeHead(status, { 'Content-Type': `${type}; charset=utf-8` }).end(text);
            const stop = new AbortController();
            response.on('close', () => response.writableEnded || stop.abort(new Error('the runner has closed the request')));
            /** @type {Buffer | undefined} */
            let body;
            try {
                if (request.readableEnded) return answer(500, 'mount the job handler before the body parser');
                body = await signedBody(request, key);
                if (!body) return answer(401, 'bad signature');
                const result = resultText(await work(JSON.parse(body.toString()), this.#running(request, stop)));
                answer(result === undefined ? 204 : 200, result, 'application/json');
            } catch (error) {
                if (!body) return answer(400, 'incomplete request');
                answer(error instanceof PermanentError ? 422 : 500, errorText(error));
            }
        };
    }

    /**
     * @param {import('node:http').IncomingMessage} request
     * @param {AbortController} stop
     * @returns {RunningJob}
     */
    #running(request, stop) {
        const [queue, id, attempt, leaseId, consumerGroup, offset] = ['queue', 'transaction-id', 'attempt', 'lease-id', 'group', 'offset']
            .map((name) => decodeURIComponent(String(request.headers[`queen-job-${name}`])));
        /** @param {unknown} value */
        const progress = async (value) => {
            try {
                await this.#request(`${jobPath(queue, id)}/progress`, { leaseId, consumerGroup, offset: Number(offset), progress: value });
            } catch (error) {
                if (error instanceof QueenError && error.status === 409) stop.abort(new Error('the job was cancelled, or its lease has expired'));
                else console.warn(`The progress of a job was not stored: ${error}`); // A lost report must not fail the job.
            }
            stop.signal.throwIfAborted();
        };
        return { id, attempt: Number(attempt), signal: stop.signal, progress };
    }

    /**
     * @param {string} path
     * @param {object} [body]
     * @returns {Promise<any>} null if there is no such job
     */
    async #find(path, body) {
        try {
            return await this.#request(path, body);
        } catch (error) {
            // A wrong URL gives 404 too.
            if (error instanceof QueenError && error.status === 404 && error.answer.error && error.answer.code !== 'no_such_route') return null;
            throw error;
        }
    }

    /**
     * @param {string} path
     * @param {object} [body]
     * @returns {Promise<any>}
     */
    async #request(path, body) {
        const response = await fetch(`${this.#url}/api/v1/${path}`, {
            method: body ? 'POST' : 'GET',
            headers: { 'Content-Type': 'application/json', ...(this.#token && { Authorization: `Bearer ${this.#token}` }) },
            body: JSON.stringify(body),
            signal: AbortSignal.timeout(REQUEST_SECONDS * 1000),
        });
        const warning = response.headers.get('Queen-Warning');
        if (warning) console.warn(`Queen warns: ${warning}`);
        if (!response.ok) throw new QueenError(response.status, await response.text());
        return response.json();
    }
}

/** @type {(queue: string, id: string) => string} */
function jobPath(queue, id) {
    if ([queue, id].some((name) => ['', '.', '..'].includes(name))) throw new RangeError('a queue or an id cannot be empty, "." or ".."');
    return `jobs/${encodeURIComponent(queue)}/${encodeURIComponent(id)}`;
}

/** @type {(queue: string, options: AddOptions) => AddOptions & { id: string }} */
function checked(queue, { id = randomUUID(), delaySeconds, uniqueKey, ...others }) {
    const [unknown] = Object.keys(others);
    if (unknown) throw new TypeError(`unknown option ${unknown}; the options are id, delaySeconds and uniqueKey`);
    jobPath(queue, id); // Refuses a job that could not be read later.
    return { id, delaySeconds, uniqueKey };
}

/** @type {(error: unknown) => string} */
function errorText(error) {
    if (!(error instanceof Error)) return typeof error === 'string' ? error : String(JSON.stringify(error));
    return `${error.stack ?? error}${error.cause instanceof Error ? `\nCaused by: ${error.cause.stack}` : ''}`;
}

/** @type {(request: import('node:http').IncomingMessage, key: Buffer) => Promise<Buffer | undefined>} */
async function signedBody(request, key) {
    const { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signatures, 'content-length': length } = request.headers;
    if (!(Math.abs(Date.now() / 1000 - Number(time)) <= SIGNATURE_SECONDS && Number(length) <= MAX_PAYLOAD_BYTES)) return undefined;
    const parts = [];
    for await (const part of request) parts.push(part);
    const body = Buffer.concat(parts);
    const expected = Buffer.from(`v1,${createHmac('sha256', key).update(`${id}.${time}.`).update(body).digest('base64')}`);
    const given = String(signatures).split(' ').map((signature) => Buffer.from(signature));
    return given.some((signature) => signature.length === expected.length && timingSafeEqual(signature, expected)) ? body : undefined;
}

/**
 * The work is done, so a result that is not JSON must not fail the job.
 * @param {unknown} result
 * @returns {string | undefined}
 */
function resultText(result) {
    try {
        return JSON.stringify(result);
    } catch (error) {
        console.warn(`The result of a job was not stored: ${error}`);
        return undefined;
    }
}
