// Requests to the broker. Their addresses are relative, so any path prefix works.
import { queryText } from './address.js';
import { parseJson } from './json.js';
import { chosenTenant, token } from './session.js';

/** @import {Query} from './address.js' */

const TIMEOUT_MS = 60_000;

export class ApiError extends Error {
    /** @param {number} status 0 if there was no answer @param {string} message @param {{error?: string, code?: string, detail?: string, consumerGroups?: string[]}} answer */
    constructor(status, message, answer = {}) {
        super(message);
        this.status = status;
        this.answer = answer;
    }
}

/** Whether waiting can help: an outage or an overload ends, but a refusal or a fault (500) does not. @param {unknown} error */
export const mayPass = (error) => error instanceof ApiError && [0, 429, 502, 503, 504].includes(error.status);

/** A template tag that encodes the names in a path. @param {TemplateStringsArray} parts @param {string[]} names */
export function path(parts, ...names) {
    // Browsers resolve these two even when they are encoded, which would call a different route.
    const dots = names.find((name) => name === '.' || name === '..');
    if (dots) throw new Error(`A browser cannot address the name "${dots}". Use queenctl or the API.`);
    return String.raw(parts, ...names.map(encodeURIComponent));
}

/** @param {string} method @param {string} target
 * @param {object | string} [content] a string is sent as it is
 * @param {AbortSignal} [stop]
 * @param {Record<string, string>} [conditions] further headers */
async function exchange(method, target, content, stop, conditions = {}) {
    const body = typeof content === 'object' ? JSON.stringify(content) : content;
    const signal = AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(stop ? [stop] : [])]);
    const headers = new Headers(body ? { 'Content-Type': 'application/json', ...conditions } : conditions);
    if (token.get()) headers.set('Authorization', `Bearer ${token.get()}`);
    if (chosenTenant.get()) headers.set('X-Queen-Tenant', chosenTenant.get());
    let response, text, answer;
    try {
        response = await fetch(`api/v1/${target}`, { method, headers, body, cache: 'no-store', signal });
        text = await response.text();
        answer = parseJson(text);
    } catch {
        const doubt = method === 'GET' ? '' : ' The request may still have taken effect.';
        throw new ApiError(0, `The broker did not answer${response ? ` (HTTP ${response.status})` : ''}.${doubt}`);
    }
    if (response.status === 401) dispatchEvent(new Event('queen-unauthorized'));
    if (!response.ok || answer.success === false) {
        throw new ApiError(response.status, [answer.error ?? `HTTP ${response.status}`, answer.detail ?? answer.message].filter(Boolean).join(': '), answer);
    }
    return { answer, text, headers: response.headers, warning: response.headers.get('Queen-Warning') };
}

/** Announces the broker's warning to the page. @param {Parameters<typeof exchange>} parameters */
async function request(...parameters) {
    const { answer, warning } = await exchange(...parameters);
    if (warning) dispatchEvent(new CustomEvent('queen-warning', { detail: warning }));
    return answer;
}

/** @param {string} target @param {Query} [query] @param {AbortSignal} [stop] */
export const get = (target, query = {}, stop) => request('GET', target + queryText(query), undefined, stop);

/** For a caller that sends a part of the answer back. @param {string} target */
export const getWithText = (target) => exchange('GET', target);

/** The state of the host. An unhealthy one answers 503 with the same fields. @returns {Promise<Api.Health>} */
export async function health() {
    const answer = await fetch('health', { cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) }).then((response) => response.json()).catch(() => ({}));
    if (!answer.keeper) throw new Error('The host did not report its health.');
    return answer;
}

/** @param {string} target @param {Query} [query] */
export const remove = (target, query = {}) => request('DELETE', target + queryText(query));

/** @param {string} target @param {object | string} body */
export const post = (target, body) => request('POST', target, body);

/** For a caller that shows the warning itself. @param {string} target @param {object} body */
export const postWithWarning = (target, body) => exchange('POST', target, body);

/** Fails with 412 unless the condition holds. The caller shows the warning.
 * @param {string} target @param {string} body @param {Record<string, string>} condition If-Match or If-None-Match */
export const putIf = (target, body, condition) => exchange('PUT', target, body, undefined, condition);
