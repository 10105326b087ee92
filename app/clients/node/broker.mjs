// HTTP requests to the broker.
import { QueenError } from './errors.mjs';
import { fromJson, toJson } from './json.mjs';

export const POLL_SECONDS = 30;
const REQUEST_SECONDS = 40; // Longer than a poll, and than the broker's own time limit.

/** The pause after a failed request grows to five seconds. It is random, so that workers do not return together. @type {(failures: number) => number} */
export const backoffMs = (failures) => Math.min(200 * 2 ** failures, 5000) * (1 - Math.random() / 2);

export class Broker {
    #url;
    #headers;
    #fetch;

    /**
     * @param {string} url
     * @param {string} [token]
     * @param {typeof fetch} [send]
     */
    constructor(url, token, send) {
        this.#url = url.replace(/\/+$/, '');
        this.#headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
        this.#fetch = send;
    }

    /**
     * @param {string} method
     * @param {string} path
     * @param {object} [body]
     * @param {{ seconds?: number, controller?: AbortController }} [limits]
     * @returns {Promise<any>} null for an answer without content
     */
    async request(method, path, body, { seconds = REQUEST_SECONDS, controller = new AbortController() } = {}) {
        const expire = () => controller.abort(Object.assign(new Error(`Queen did not answer within ${seconds} seconds`), { name: 'TimeoutError' }));
        const timer = setTimeout(expire, seconds * 1000);
        try {
            const response = await (this.#fetch ?? fetch)(`${this.#url}/api/v1/${path}`,
                { method, headers: this.#headers, body: toJson(body), signal: controller.signal });
            const warning = response.headers.get('Queen-Warning');
            if (warning) console.warn(`Queen warns: ${warning}`);
            const text = await response.text();
            if (!response.ok) throw new QueenError(response.status, text);
            return response.status === 204 ? null : fromJson(text);
        } finally {
            clearTimeout(timer);
        }
    }
}
