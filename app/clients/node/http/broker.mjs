// HTTP requests to the broker.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { QueenError } from '../errors.mjs';
import { fromJson, toJson } from './json.mjs';
import { isHangUp, isHttpUntouched, isPlainUrl, sendDirectly } from './transport.mjs';

export const POLL_SECONDS = 30;
const REQUEST_SECONDS = 40; // Longer than a poll, and than the broker's own time limit.
const REPEATABLE = 'definitions/create'; // A part of a task's add, which must outlast a closed connection.
const MIN_SECRET_LENGTH = 8; // A shorter token, such as "x", also occurs in an answer's own words.

/** The pause after a failed request grows to five seconds. It is random, so that workers do not return together. @type {(failures: number) => number} */
export const backoffMs = (failures) =>
    Math.min(200 * 2 ** failures, 5000) * (1 - Math.random() / 2);

/** @typedef {string | (() => string | undefined | Promise<string | undefined>)} Token */
/** @typedef {{ seconds?: number, controller?: AbortController }} Limits */

/** fetch would refuse a bad token with an error that quotes it. @type {(given: unknown) => string} */
function cleanToken(given) {
    const token = String(given || '').trim();
    if (/[^\t -~\x80-\xff]/.test(token))
        throw new TypeError('the token has a character that a header cannot hold');
    return token;
}

export class Broker {
    /** A worker points its copies at its logger. @type {(text: string) => void} */
    warn = (text) => console.warn(text);
    #url;
    #token;
    #fetch;
    #plainUrl;
    /** @type {Set<AbortController>} */
    #requests = new Set();
    #closing = new AbortController();

    /**
     * @param {string} url
     * @param {Token} [token]
     * @param {typeof fetch} [send]
     */
    constructor(url, token, send) {
        this.#url = url.replace(/\/+$/, '');
        this.#token = token;
        this.#fetch = send;
        this.#plainUrl = isPlainUrl(this.#url);
    }

    get url() {
        return this.#url;
    }

    /** Whether requests bypass fetch, which they do only if the application cannot tell. */
    get isDirect() {
        return !this.#fetch && this.#plainUrl && isHttpUntouched();
    }

    /** The copy can be closed by itself. */
    copy() {
        return new Broker(this.#url, this.#token, this.#fetch);
    }

    /** Fails the open requests, and all later ones. */
    close() {
        this.#closing.abort(new Error('the worker has stopped'));
        for (const controller of this.#requests) controller.abort(this.#closing.signal.reason);
    }

    get closed() {
        return this.#closing.signal.aborted;
    }

    /** Waits between requests, but not beyond close(). @param {number} ms */
    pause(ms) {
        return sleep(Math.max(ms, 0), undefined, { signal: this.#closing.signal }).catch(() => {});
    }

    /** Calls a token function now, in the caller's context. @type {(signal?: AbortSignal) => string | Promise<string>} */
    token(signal) {
        const source = this.#token,
            given = typeof source === 'function' ? source() : source;
        if (typeof source !== 'function' || typeof given !== 'object') return cleanToken(given);
        const until = (/** @type {AbortSignal} */ end) =>
            Promise.race([given, once(end, 'abort').then(() => Promise.reject(end.reason))]).then(
                cleanToken,
            );
        return signal ? until(signal) : this.#within({}, until);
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
            const given = options.token ?? this.token(signal),
                token = typeof given === 'string' ? given : await given;
            const headers = {
                'Content-Type': 'application/json',
                ...(token && { Authorization: `Bearer ${token}` }),
            };
            const send = async () =>
                (this.isDirect ? sendDirectly : (this.#fetch ?? fetch))(
                    `${this.#url}/api/v1/${path}`,
                    { method, headers, body: json, signal },
                );
            const response = await send().catch((error) =>
                path === REPEATABLE && isHangUp(error) ? send() : Promise.reject(error),
            );
            const warning = response.headers.get('Queen-Warning');
            if (warning) this.warn(`Queen warns: ${warning}`);
            const text = await response.text();
            if (!response.ok)
                throw new QueenError(
                    response.status,
                    token.length < MIN_SECRET_LENGTH ? text : text.replaceAll(token, '[token]'),
                );
            return response.status === 204
                ? null
                : fromJson(text, (loss) => this.warn(`Queen warns: ${loss}`));
        });
    }

    /** @type {<Result>(limits: Limits, call: (signal: AbortSignal) => Promise<Result>) => Promise<Result>} */
    async #within({ seconds = REQUEST_SECONDS, controller = new AbortController() }, call) {
        this.#closing.signal.throwIfAborted();
        const expire = () =>
            controller.abort(
                Object.assign(new Error(`Queen did not answer within ${seconds} seconds`), {
                    name: 'TimeoutError',
                }),
            );
        const timer = setTimeout(expire, seconds * 1000);
        this.#requests.add(controller);
        try {
            return await call(controller.signal);
        } catch (error) {
            throw this.#withoutPassword(error);
        } finally {
            clearTimeout(timer);
            this.#requests.delete(controller);
        }
    }

    /** fetch quotes a URL that it refuses, also in the error's stack and cause. @type {(error: any) => unknown} */
    #withoutPassword(error) {
        const credentials = /\/\/.*@/s.exec(this.#url)?.[0];
        return credentials && error?.message?.includes(credentials)
            ? new TypeError(error.message.replaceAll(credentials, '//[credentials]@'))
            : error;
    }
}
