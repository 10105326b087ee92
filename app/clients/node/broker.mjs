// HTTP requests to the broker.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { QueenError } from './errors.mjs';
import { fromJson, toJson } from './json.mjs';

export const POLL_SECONDS = 30;
const REQUEST_SECONDS = 40; // Longer than a poll, and than the broker's own time limit.
const MIN_SECRET_LENGTH = 8; // A shorter token, such as "x", also occurs in an answer's own words.

/** The pause after a failed request grows to five seconds. It is random, so that workers do not return together. @type {(failures: number) => number} */
export const backoffMs = (failures) => Math.min(200 * 2 ** failures, 5000) * (1 - Math.random() / 2);

/** @typedef {string | (() => string | undefined | Promise<string | undefined>)} Token */

/** fetch would refuse a bad token with an error that quotes it. @type {(given: string | undefined) => string} */
function cleanToken(given) {
    const token = String(given || '').trim();
    if (/[^\t -~\x80-\xff]/.test(token)) throw new TypeError('the token has a character that a header cannot hold');
    return token;
}

export class Broker {
    /** A worker points its copies at its logger. @type {(text: string) => void} */
    warn = (text) => console.warn(text);
    #url;
    #token;
    #fetch;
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

    /**
     * @param {string} method
     * @param {string} path
     * @param {object} [body]
     * @param {{ seconds?: number, controller?: AbortController }} [limits]
     * @returns {Promise<any>} null for an answer without content
     */
    async request(method, path, body, { seconds = REQUEST_SECONDS, controller = new AbortController() } = {}) {
        this.#closing.signal.throwIfAborted();
        const expire = () => controller.abort(Object.assign(new Error(`Queen did not answer within ${seconds} seconds`), { name: 'TimeoutError' }));
        const timer = setTimeout(expire, seconds * 1000), { signal } = controller, given = this.#token;
        this.#requests.add(controller);
        try {
            const json = toJson(body);
            const token = cleanToken(typeof given === 'function' ? await Promise.race([given(), once(signal, 'abort').then(() => Promise.reject(signal.reason))]) : given);
            const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
            const response = await (this.#fetch ?? fetch)(`${this.#url}/api/v1/${path}`, { method, headers, body: json, signal });
            const warning = response.headers.get('Queen-Warning');
            if (warning) this.warn(`Queen warns: ${warning}`);
            const text = await response.text();
            if (!response.ok) throw new QueenError(response.status, token.length < MIN_SECRET_LENGTH ? text : text.replaceAll(token, '[token]'));
            return response.status === 204 ? null : fromJson(text);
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
        return credentials && error?.message?.includes(credentials) ? new TypeError(error.message.replaceAll(credentials, '//[credentials]@')) : error;
    }
}
