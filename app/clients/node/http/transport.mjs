// The package's HTTP client. It uses node:http, which costs a fraction of fetch's CPU time.
// Its answers and errors look like those of fetch, which an application can pass instead.
import http from 'node:http';
import https from 'node:https';
import { urlToHttpOptions } from 'node:url';
import { promisify } from 'node:util';
import zlib from 'node:zlib';
import { wholeTurn } from './timers.mjs';

const IDLE_MS = 4000; // Less than most servers keep an idle connection.
const CONNECT_SECONDS = 10;
const FRESH_MS = 5; // For this long after an answer, the loop's view of the connections is current.
const HANG_UP_CODES = ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'];
const COMMON_HEADERS = { Accept: '*/*', 'Accept-Encoding': 'gzip', 'User-Agent': 'node' };

/**
 * @typedef {object} Request
 * @property {string} method
 * @property {Record<string, string>} headers
 * @property {string} [body]
 * @property {AbortSignal} signal
 * @property {'no-store'} cache Next.js would answer from its cache, even for a POST
 * @property {'manual'} redirect fetch would turn a POST into a GET, or drop the token
 *
 * @typedef {object} Answer The part of fetch's Response that the package uses.
 * @property {boolean} ok
 * @property {number} status
 * @property {{ get(name: string): unknown }} headers
 * @property {() => string | Promise<string>} text
 */

const utf8 = new TextDecoder();
const gunzip = promisify(zlib.gunzip);
const agentOptions = { keepAlive: true, timeout: IDLE_MS, proxyEnv: proxyEnv() };
const agents = new Map([
    ['http:', new http.Agent(agentOptions)],
    ['https:', new https.Agent(agentOptions)],
]);
let answeredAt = 0;

/** As in Node's own clients, HTTP_PROXY and its kin apply only if the user has asked for that. */
function proxyEnv() {
    const { env, execArgv } = process;
    const flags = [...(env.NODE_OPTIONS ?? '').split(' '), ...execArgv];
    const flag = flags.findLast((each) => /^--(no-)?use-env-proxy$/.test(each));
    const isWanted = flag ? flag === '--use-env-proxy' : env.NODE_USE_ENV_PROXY === '1';
    return isWanted ? env : undefined;
}

/**
 * The error does not quote the address, which may contain a password.
 * @param {string} address
 */
function urlOf(address) {
    const url = URL.parse(address);
    if (url && agents.has(url.protocol) && !url.username && !url.password) return url;
    throw new TypeError("the broker's URL must be an http or https URL without a user or password");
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
    const url = urlOf(address);
    await noticeClosedConnections();
    const { response, content } = await exchange(url, request);
    answeredAt = performance.now();
    const { statusCode: status = 0, headers } = response;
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
    // Tracers replace request(), so it is looked up for each call.
    const outgoing = (protocol === 'https:' ? https : http).request({
        protocol,
        hostname,
        port,
        path,
        method,
        agent: agents.get(url.protocol),
        headers: { ...headers, ...COMMON_HEADERS, ...length },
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
        const error = new Error(`no connection within ${CONNECT_SECONDS} seconds`);
        fail(Object.assign(error, { code: 'ETIMEDOUT' }));
    }, 1000);
    const stop = () => clearInterval(timer);
    const opened = protocol === 'https:' ? 'secureConnect' : 'connect';
    // A tunnel through a proxy is open already when the request gets it.
    outgoing.on('socket', (socket) => (socket.connecting ? socket.once(opened, stop) : stop()));
    outgoing.on('close', stop);
}

/**
 * @param {Buffer} content
 * @param {string} [encoding]
 */
async function textOf(content, encoding) {
    const isCompressed = content.length > 0 && encoding?.toLowerCase() === 'gzip';
    try {
        return utf8.decode(isCompressed ? await gunzip(content) : content);
    } catch (cause) {
        throw new TypeError('terminated', { cause });
    }
}
