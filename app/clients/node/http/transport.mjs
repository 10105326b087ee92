// Requests over node:http, which cost a fraction of fetch's CPU time. Answers and errors look like those of fetch.
import { channel } from 'node:diagnostics_channel';
import http from 'node:http';
import https from 'node:https';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { urlToHttpOptions } from 'node:url';
import { promisify } from 'node:util';
import zlib from 'node:zlib';

const IDLE_MS = 4000; // Less than most servers keep an idle connection.
const CONNECT_SECONDS = 10;
const FRESH_MS = 5; // After an answer, the event loop's view of the connections counts as current for this long.
const REDIRECTS = [301, 302, 303, 307, 308];
const DISPATCHERS = [1, 2].map((version) => Symbol.for(`undici.globalDispatcher.${version}`));
const DECODERS = new Map([
    ['gzip', zlib.gunzip],
    ['x-gzip', zlib.gunzip],
    ['deflate', zlib.inflate],
    ['br', zlib.brotliDecompress],
]);

/**
 * @typedef {{ method: string, headers: Record<string, string>, body?: string, signal: AbortSignal }} Request
 * @typedef {{ ok: boolean, status: number, headers: { get(name: string): unknown }, text(): string | Promise<string> }} Answer
 */

const fetchTracing = channel('undici:request:create'),
    utf8 = new TextDecoder();
const agents = new Map(
    [http, https].map(({ Agent }, secure) => [
        secure ? 'https:' : 'http:',
        new Agent({ keepAlive: true, timeout: IDLE_MS }),
    ]),
);
/** @type {WeakMap<object, boolean>} */
const verdicts = new WeakMap();
let answeredAt = 0;

/** @type {(value: any, check: (value: any) => boolean) => boolean} */
const passes = (value, check) =>
    verdicts.get(value) ?? Boolean(verdicts.set(value, check(value)).get(value));

/** Only its source tells Node's own fetch from one that was replaced before this module was loaded. @param {Function} send */
const isBuiltIn = (send) =>
    /lazyUndici\(\)|'internal\/deps\/undici\/undici'/.test(Function.prototype.toString.call(send));

/** Any use of fetch installs an Agent without options. @param {any} dispatcher */
function isDefault(dispatcher) {
    const { options, factory } = Object.fromEntries(
        Object.getOwnPropertySymbols(dispatcher).map((key) => [key.description, dispatcher[key]]),
    );
    return (
        dispatcher.constructor?.name === 'Agent' &&
        dispatcher.dispatch === Object.getPrototypeOf(dispatcher).dispatch &&
        factory?.name === 'defaultFactory' &&
        Boolean(options) &&
        Object.values(options).every((value) => value === undefined || value === Infinity)
    );
}

/** False if the application has replaced, configured or traced fetch, or has mocked node:http. Requests must then use fetch. */
export function isHttpUntouched() {
    return (
        typeof fetch === 'function' &&
        passes(fetch, isBuiltIn) &&
        !fetchTracing.hasSubscribers &&
        http.ClientRequest.name === 'ClientRequest' &&
        DISPATCHERS.map((key) => Reflect.get(globalThis, key)).every(
            (dispatcher) => !dispatcher || passes(dispatcher, isDefault),
        )
    );
}

/** Leaves it to fetch to refuse a URL. @param {string} text */
export function isPlainUrl(text) {
    try {
        const { protocol, username, password } = new URL(text);
        return agents.has(protocol) && !username && !password;
    } catch {
        return false;
    }
}

/** Whether the connection ended before the answer began. The server may have read the request. @type {(error: any) => boolean} */
export const isHangUp = (error) =>
    error?.message === 'fetch failed' &&
    ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'].includes(error.cause?.code);

/** @param {(socket: import('node:net').Socket) => boolean} isStale */
function dropIdle(isStale) {
    for (const socket of [...agents.values()].flatMap((agent) =>
        Object.values(agent.freeSockets).flat(),
    )) {
        if (socket && isStale(socket)) socket.destroy();
    }
}

/** @type {(url: URL, request: Request) => Promise<{ response: http.IncomingMessage, content: Buffer }>} */
const exchange = (url, { method, headers, body, signal }) =>
    new Promise((resolve, reject) => {
        signal.throwIfAborted();
        const { protocol, hostname, port, path } = urlToHttpOptions(url),
            content = body === undefined ? undefined : Buffer.from(body);
        const request = new http.ClientRequest({
            protocol,
            hostname,
            port,
            path,
            method,
            agent: agents.get(url.protocol),
            headers: {
                ...headers,
                Accept: '*/*',
                'Accept-Encoding': 'gzip',
                'User-Agent': 'node',
                ...(content && { 'Content-Length': content.length }),
            },
        });
        let failure = 'fetch failed';
        const abort = () => fail(signal.reason);
        /** @param {unknown} cause */
        function fail(cause) {
            const error = signal.aborted ? signal.reason : new TypeError(failure, { cause });
            if (isHangUp(error)) dropIdle(() => true); // A server closes its idle connections together.
            request.destroy();
            reject(error);
        }
        signal.addEventListener('abort', abort);
        request.on('error', fail).on('close', () => signal.removeEventListener('abort', abort));
        if (!request.reusedSocket) {
            let left = CONNECT_SECONDS; // Counted in ticks, so that a blocked loop does not use them up.
            const timer = setInterval(
                () =>
                    --left ||
                    fail(
                        Object.assign(new Error('Connect Timeout Error'), {
                            code: 'UND_ERR_CONNECT_TIMEOUT',
                        }),
                    ),
                1000,
            );
            const stop = () => clearInterval(timer);
            request
                .on('close', stop)
                .on('socket', (socket) =>
                    socket.once(protocol === 'https:' ? 'secureConnect' : 'connect', stop),
                );
        }
        request
            .on('response', (response) => {
                /** @type {Buffer[]} */
                const chunks = [];
                failure = 'terminated';
                response
                    .on('error', fail)
                    .on('data', (chunk) => chunks.push(chunk))
                    .on('end', () => {
                        answeredAt = performance.now();
                        if (!request.writableFinished) request.destroy(); // The server has refused the body, and may never read the rest.
                        resolve({ response, content: Buffer.concat(chunks) });
                    });
            })
            .end(content);
    });

/** Hands a redirect over to fetch, by fetch's rules. @type {(from: URL, to: URL, status: number, request: Request) => Promise<Answer>} */
function follow(from, to, status, request) {
    const headers = { ...request.headers },
        becomesGet = status === 303 || (status < 303 && request.method === 'POST');
    if (to.origin !== from.origin) delete headers.Authorization;
    return fetch(to, {
        ...request,
        headers,
        ...(becomesGet && { method: 'GET', body: undefined }),
    });
}

/** @type {(content: Buffer, encodings: string | undefined) => Promise<string>} */
async function textOf(content, encodings) {
    for (const name of encodings
        ?.toLowerCase()
        .split(/\s*,\s*/)
        .reverse() ?? []) {
        const decode = DECODERS.get(name);
        if (decode && content.length > 0)
            content = await promisify(decode)(content).catch((cause) =>
                Promise.reject(new TypeError('terminated', { cause })),
            );
    }
    return utf8.decode(content);
}

/** @type {(address: string, request: Request) => Promise<Answer>} */
export async function sendDirectly(address, request) {
    if (performance.now() - answeredAt > FRESH_MS) {
        // A loop that was blocked has not seen which connections the server has closed. Two turns include a poll.
        await nextTurn();
        await nextTurn();
        dropIdle((socket) => socket.readableEnded);
    }
    const url = new URL(address),
        {
            response: { statusCode: status = 0, headers },
            content,
        } = await exchange(url, request);
    if (REDIRECTS.includes(status) && headers.location)
        return follow(url, new URL(headers.location, url), status, request);
    return {
        ok: status < 300,
        status,
        headers: { get: (name) => headers[name.toLowerCase()] },
        text: () => textOf(content, headers['content-encoding']),
    };
}
