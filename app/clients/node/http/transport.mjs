// Sends a request. If the application cannot tell, it uses node:http, which costs a fraction of
// fetch's CPU time. Answers and errors then look like those of fetch.
import http from 'node:http';
import https from 'node:https';
import { urlToHttpOptions } from 'node:url';
import { promisify } from 'node:util';
import zlib from 'node:zlib';
import { isFetchMocked, mayBypassFetch, sendByFetch } from './global_fetch.mjs';
import { wholeTurn } from './timers.mjs';

const IDLE_MS = 4000; // Less than most servers keep an idle connection.
const CONNECT_SECONDS = 10;
const FRESH_MS = 5; // For this long after an answer, the loop's view of the connections is current.
const REDIRECTS = [301, 302, 303, 307, 308];
const HANG_UP_CODES = ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'];
const FETCH_HEADERS = { Accept: '*/*', 'Accept-Encoding': 'gzip', 'User-Agent': 'node' };
const DECODERS = new Map([
    ['gzip', zlib.gunzip],
    ['x-gzip', zlib.gunzip],
    ['deflate', zlib.inflate],
    ['br', zlib.brotliDecompress],
]);

/**
 * @typedef {object} Request
 * @property {string} method
 * @property {Record<string, string>} headers
 * @property {string} [body]
 * @property {AbortSignal} signal
 * @property {'no-store'} cache Next.js would answer from its cache, even for a POST
 *
 * @typedef {object} Answer The part of fetch's Response that the package uses.
 * @property {boolean} ok
 * @property {number} status
 * @property {{ get(name: string): unknown }} headers
 * @property {() => string | Promise<string>} text
 */

const utf8 = new TextDecoder();
const agents = new Map([
    ['http:', new http.Agent({ keepAlive: true, timeout: IDLE_MS })],
    ['https:', new https.Agent({ keepAlive: true, timeout: IDLE_MS })],
]);
let answeredAt = 0;

/**
 * Returns undefined for a URL that fetch would refuse, so that the error is fetch's own.
 * @param {string} text
 */
function plainUrlOf(text) {
    try {
        const url = new URL(text);
        const isPlain = agents.has(url.protocol) && !url.username && !url.password;
        return isPlain ? url : undefined;
    } catch {
        return undefined;
    }
}

/**
 * Whether the connection ended before the answer began. The server may have read the request.
 * @param {any} error
 */
export function isHangUp(error) {
    return error?.message === 'fetch failed' && HANG_UP_CODES.includes(error.cause?.code);
}

/**
 * @param {string} address
 * @param {Request} request
 * @returns {Promise<Answer>}
 */
export async function sendRequest(address, request) {
    if (isFetchMocked()) return sendByFetch(address, request);
    await noticeClosedConnections();
    const url = mayBypassFetch() && plainUrlOf(address);
    const answer = await (url ? sendDirectly(url, request) : sendByFetch(address, request));
    answeredAt = performance.now();
    return answer;
}

/**
 * @param {URL} url
 * @param {Request} request
 * @returns {Promise<Answer>}
 */
async function sendDirectly(url, request) {
    const { response, content } = await exchange(url, request);
    const { statusCode: status = 0, headers } = response;
    const location = REDIRECTS.includes(status) && headers.location;
    if (location) return follow(url, new URL(location, url), status, request);
    return {
        ok: status < 300,
        status,
        headers: { get: (name) => headers[name.toLowerCase()] },
        text: () => textOf(content, headers['content-encoding']),
    };
}

/** An event loop that was blocked has not seen which connections the server has closed. */
async function noticeClosedConnections() {
    if (performance.now() - answeredAt <= FRESH_MS) return;
    await wholeTurn();
    for (const socket of idleSockets()) {
        if (socket.readableEnded) socket.destroy();
    }
}

function* idleSockets() {
    for (const agent of agents.values()) {
        yield* Object.values(agent.freeSockets).flatMap((sockets) => sockets ?? []);
    }
}

/**
 * Sends the request, and reads the whole answer.
 * @param {URL} url
 * @param {Request} request
 * @returns {Promise<{ response: http.IncomingMessage, content: Buffer }>}
 */
function exchange(url, request) {
    const { signal } = request;
    return new Promise((resolve, reject) => {
        signal.throwIfAborted();
        const outgoing = start(url, request);
        let failure = 'fetch failed';

        /** @param {unknown} cause */
        function fail(cause) {
            const error = signal.aborted ? signal.reason : new TypeError(failure, { cause });
            if (isHangUp(error)) {
                // A server closes its idle connections together.
                for (const socket of idleSockets()) socket.destroy();
            }
            outgoing.destroy();
            reject(error);
        }

        /** @param {http.IncomingMessage} response */
        function read(response) {
            /** @type {Buffer[]} */
            const chunks = [];
            failure = 'terminated';
            response.on('error', fail);
            response.on('data', (chunk) => chunks.push(chunk));
            response.on('end', () => {
                // A server that has refused the body may never read the rest.
                if (!outgoing.writableFinished) outgoing.destroy();
                resolve({ response, content: Buffer.concat(chunks) });
            });
        }

        signal.addEventListener('abort', fail);
        outgoing.on('close', () => signal.removeEventListener('abort', fail));
        outgoing.on('error', fail);
        outgoing.on('response', read);
        if (!outgoing.reusedSocket) limitConnecting(outgoing, url.protocol, fail);
    });
}

/**
 * @param {URL} url
 * @param {Request} request
 */
function start(url, { method, headers, body }) {
    const { protocol, hostname, port, path } = urlToHttpOptions(url);
    const content = body === undefined ? undefined : Buffer.from(body);
    const length = content && { 'Content-Length': content.length };
    const outgoing = new http.ClientRequest({
        protocol,
        hostname,
        port,
        path,
        method,
        agent: agents.get(url.protocol),
        headers: { ...headers, ...FETCH_HEADERS, ...length },
    });
    return outgoing.end(content);
}

/**
 * Calls `fail` unless the connection opens in time, with its TLS handshake.
 * It counts the ticks of a timer, so that a blocked event loop does not use up the time.
 * @param {http.ClientRequest} outgoing
 * @param {string} protocol
 * @param {(cause: Error) => void} fail
 */
function limitConnecting(outgoing, protocol, fail) {
    let secondsLeft = CONNECT_SECONDS;
    const timer = setInterval(() => {
        secondsLeft -= 1;
        if (secondsLeft > 0) return;
        const error = new Error('Connect Timeout Error');
        fail(Object.assign(error, { code: 'UND_ERR_CONNECT_TIMEOUT' }));
    }, 1000);
    const stop = () => clearInterval(timer);
    const opened = protocol === 'https:' ? 'secureConnect' : 'connect';
    outgoing.on('socket', (socket) => socket.once(opened, stop));
    outgoing.on('close', stop);
}

/**
 * Hands a redirect over to fetch, by fetch's rules.
 * @param {URL} from
 * @param {URL} to
 * @param {number} status
 * @param {Request} request
 * @returns {Promise<Answer>}
 */
function follow(from, to, status, request) {
    const next = { ...request, headers: { ...request.headers } };
    if (to.origin !== from.origin) delete next.headers.Authorization;
    const becomesGet = status === 303 || (status < 303 && request.method === 'POST');
    if (becomesGet) {
        next.method = 'GET';
        next.body = undefined;
    }
    return fetch(to, next);
}

/**
 * @param {Buffer} content
 * @param {string} [encodings] in the order in which the server applied them
 */
async function textOf(content, encodings = '') {
    if (content.length === 0) return '';
    let decoded = content;
    try {
        for (const name of encodings.toLowerCase().split(',').reverse()) {
            const decode = DECODERS.get(name.trim());
            if (decode) decoded = await promisify(decode)(decoded);
        }
    } catch (cause) {
        throw new TypeError('terminated', { cause });
    }
    return utf8.decode(decoded);
}
