// HTTP requests to the broker.
import { once } from 'node:events';
import { QueenError } from '../errors.mjs';
import { cleanToken, withoutPassword, withoutToken } from './credentials.mjs';
import { fromJson, toJson } from './json.mjs';
import { sleep } from './timers.mjs';
import { isHangUp, sendRequest } from './transport.mjs';
import { untraced } from './untraced.mjs';

/** @import { Answer, Request } from './transport.mjs' */

export const POLL_SECONDS = 30;
const REQUEST_SECONDS = 40; // Longer than a poll, and than the broker's own time limit.
const REPEATABLE_WRITE = 'definitions/create'; // It leaves an existing queue as it is.
const REPEAT_WITHIN_MS = 9000; // A later repeat of a poll would not end within REQUEST_SECONDS.
const FETCH_OPTIONS = /** @type {const} */ ({ cache: 'no-store', redirect: 'manual' });

/** @typedef {string | (() => string | undefined | Promise<string | undefined>)} Token */
/** @typedef {{ seconds?: number, controller?: AbortController }} Limits */

/**
 * The pause after a failed request grows to five seconds.
 * It is random, so that workers do not return together.
 * @param {number} failures
 */
export function backoffMs(failures) {
    const longest = Math.min(200 * 2 ** failures, 5000);
    return longest * (1 - Math.random() / 2);
}

export class Broker {
    /**
     * A worker points its copies at its logger.
     * @param {string} text
     */
    warn = (text) => console.warn(text);
    /**
     * Marks all requests as those of a task, so that none creates an ordered queue.
     * @type {'plain' | 'encrypted' | undefined}
     */
    task;
    isTraced = true;
    #url;
    #token;
    /** @type {string | Promise<string> | undefined} */
    #firstToken;
    #hasUsedFirstToken = false;
    #fetch;
    #shareAdds;
    /** @type {Set<AbortController>} */
    #requests = new Set();
    #closing = new AbortController();

    /**
     * @param {string} url
     * @param {Token} [token]
     * @param {typeof fetch} [send]
     * @param {boolean} [shareAdds] the application's own decision
     */
    constructor(url, token, send, shareAdds) {
        this.#url = url.replace(/\/+$/, '');
        this.#token = token;
        this.#fetch = send;
        this.#shareAdds = shareAdds;
    }

    get url() {
        return this.#url;
    }

    /** The fetch that the application has passed, if any. */
    get fetch() {
        return this.#fetch;
    }

    /** A passed fetch may be a mock, or may add the tenant or token of each caller. */
    get sharesAdds() {
        return this.#shareAdds ?? !this.#fetch;
    }

    /** For background work. The copy can be closed by itself, and its requests have no spans. */
    copy() {
        const copy = new Broker(this.#url, this.#token, this.#fetch, this.#shareAdds);
        copy.isTraced = false;
        return copy;
    }

    get hasTokenFunction() {
        return typeof this.#token === 'function';
    }

    /**
     * A copy for the requests of one call, which keeps its first token.
     * @param {Broker['task']} [task]
     * @returns {Broker}
     */
    forCall(task) {
        if (!task && !this.hasTokenFunction) return this;
        const broker = new Broker(this.#url, this.#token, this.#fetch, this.#shareAdds);
        broker.warn = this.warn;
        broker.task = task;
        return broker;
    }

    /** The token of the first request, before or after that is made. It tells whose call it is. */
    firstToken() {
        this.#firstToken ??= this.#newToken();
        return this.#firstToken;
    }

    /** Fails the open requests, and all later ones. */
    close() {
        this.#closing.abort(new Error('the worker has stopped'));
        for (const controller of this.#requests) controller.abort(this.#closing.signal.reason);
    }

    get closed() {
        return this.#closing.signal.aborted;
    }

    /**
     * Waits between requests, but not beyond close().
     * @param {number} ms
     */
    pause(ms) {
        return sleep(Math.max(ms, 0), undefined, { signal: this.#closing.signal }).catch(() => {});
    }

    /**
     * The token of the next request. It calls a token function now, in the caller's context.
     * @param {AbortSignal} [signal] ends the wait for an async function
     * @returns {string | Promise<string>}
     */
    token(signal) {
        if (this.#hasUsedFirstToken) return this.#newToken(signal);
        this.#hasUsedFirstToken = true;
        this.#firstToken ??= this.#newToken(signal);
        return this.#firstToken;
    }

    /**
     * @param {AbortSignal} [signal]
     * @returns {string | Promise<string>}
     */
    #newToken(signal) {
        const source = this.#token;
        if (typeof source !== 'function') return cleanToken(source);
        const given = source();
        if (typeof given !== 'object') return cleanToken(given);
        if (signal) return awaitToken(given, signal);
        return this.#within({}, (timeout) => awaitToken(given, timeout));
    }

    /**
     * @param {string} method
     * @param {string} path
     * @param {object | string} [body] a string is JSON already
     * @param {Limits & { token?: string }} [options]
     * @returns {Promise<any>} null for an answer without content
     */
    request(method, path, body, options = {}) {
        return this.#within(options, async (signal) => {
            const json = typeof body === 'string' ? body : toJson(body);
            const given = options.token ?? this.token(signal);
            const token = typeof given === 'string' ? given : await given;
            /** @type {Record<string, string>} */
            const headers = { 'Content-Type': 'application/json' };
            if (token) headers.Authorization = `Bearer ${token}`;
            if (this.task) headers['Queen-Task'] = this.task;

            /** @type {Request} */
            const request = { method, headers, body: json, signal, ...FETCH_OPTIONS };
            const answer = await this.#sendOrRepeat(path, request);
            return this.#read(answer, token);
        });
    }

    /**
     * Repeats a harmless request once after a hang-up.
     * @param {string} path
     * @param {Request} request
     */
    async #sendOrRepeat(path, request) {
        const sentAt = performance.now();
        try {
            return await this.#send(path, request);
        } catch (error) {
            const isHarmless = request.method === 'GET' || path === REPEATABLE_WRITE;
            const hasTime = performance.now() - sentAt < REPEAT_WITHIN_MS;
            const mayRepeat = isHangUp(error) && isHarmless && hasTime;
            if (!mayRepeat) throw error;
            return this.#send(path, request);
        }
    }

    /**
     * @param {string} path
     * @param {Request} request
     * @returns {Promise<Answer>}
     */
    #send(path, request) {
        const send = this.#fetch ?? sendRequest;
        const url = `${this.#url}/api/v1/${path}`;
        return this.isTraced ? send(url, request) : untraced(() => send(url, request));
    }

    /**
     * @param {Answer} answer
     * @param {string} token
     */
    async #read(answer, token) {
        const warning = answer.headers.get('Queen-Warning');
        if (warning) this.warn(`Queen warns: ${warning}`);
        const text = await answer.text();
        if (!answer.ok) {
            const reason = describeRedirect(answer, this.#url) ?? text;
            throw new QueenError(answer.status, withoutToken(reason, token));
        }
        if (answer.status === 204) return null;
        return fromJson(text, (loss) => this.warn(`Queen warns: ${loss}`));
    }

    /**
     * Gives the call a signal that aborts at the time limit, or at close().
     * @template Result
     * @param {Limits} limits
     * @param {(signal: AbortSignal) => Promise<Result>} call
     * @returns {Promise<Result>}
     */
    async #within({ seconds = REQUEST_SECONDS, controller = new AbortController() }, call) {
        this.#closing.signal.throwIfAborted();
        const timer = setTimeout(() => controller.abort(timeoutError(seconds)), seconds * 1000);
        this.#requests.add(controller);
        try {
            return await call(controller.signal);
        } catch (error) {
            throw withoutPassword(error, this.#url);
        } finally {
            clearTimeout(timer);
            this.#requests.delete(controller);
        }
    }
}

/**
 * Names the new address without its user, password and query, which may be secret.
 * @param {Answer} answer
 * @param {string} url the broker's
 * @returns {string | undefined} undefined unless the answer is a redirect
 */
function describeRedirect({ status, headers }, url) {
    const location = status >= 300 && status < 400 && headers.get('Location');
    const target = location ? URL.parse(String(location), `${url}/api/v1/`) : null;
    if (!target) return undefined;
    const [prefix] = target.pathname.split('/api/v1/');
    const address = `${target.protocol}//${target.host}${prefix}`;
    return `a redirect to ${address} is not followed; check the broker's URL`;
}

/** @param {number} seconds */
function timeoutError(seconds) {
    const error = new Error(`Queen did not answer within ${seconds} seconds`);
    error.name = 'TimeoutError';
    return error;
}

/**
 * @param {Promise<unknown>} pending
 * @param {AbortSignal} signal
 */
async function awaitToken(pending, signal) {
    const aborted = once(signal, 'abort').then(() => signal.throwIfAborted());
    return cleanToken(await Promise.race([pending, aborted]));
}
