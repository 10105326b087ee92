// Finds out what the application and its tools have done to the global fetch.
import { channel } from 'node:diagnostics_channel';
import http from 'node:http';

const DISPATCHER_KEYS = [1, 2].map((version) => Symbol.for(`undici.globalDispatcher.${version}`));
const BUILT_IN_SOURCE = /lazyUndici\(\)|'internal\/deps\/undici\/undici'/;

const fetchTracing = channel('undici:request:create');
/** @type {WeakMap<typeof fetch, boolean>} */
const reachesServer = new WeakMap();

/**
 * Returns a form of the check that examines each object only once.
 * @param {(value: any) => boolean} check
 * @returns {(value: object) => boolean}
 */
function memoized(check) {
    const verdicts = new WeakMap();
    return (value) => {
        if (!verdicts.has(value)) verdicts.set(value, check(value));
        return verdicts.get(value);
    };
}

/** Only its source tells Node's own fetch from one that was replaced before this file loaded. */
const isBuiltIn = memoized((send) => BUILT_IN_SOURCE.test(Function.prototype.toString.call(send)));

/** Any use of fetch installs an Agent without options. It keeps its settings under symbols. */
const isDefaultDispatcher = memoized((dispatcher) => {
    const symbols = Object.getOwnPropertySymbols(dispatcher);
    const { options, factory } = Object.fromEntries(
        symbols.map((symbol) => [symbol.description, dispatcher[symbol]]),
    );
    if (!options) return false;

    const isAgent = dispatcher.constructor?.name === 'Agent' && factory?.name === 'defaultFactory';
    const isIntercepted = dispatcher.dispatch !== Object.getPrototypeOf(dispatcher).dispatch;
    const hasOptions = Object.values(options).some(
        (value) => ![undefined, Infinity].includes(value),
    );
    return isAgent && !isIntercepted && !hasOptions;
});

function globalDispatchers() {
    return DISPATCHER_KEYS.map((key) => Reflect.get(globalThis, key)).filter(Boolean);
}

function isFetchBuiltIn() {
    return typeof fetch === 'function' && isBuiltIn(fetch);
}

/** False if the application has replaced, configured or traced fetch, or has mocked node:http. */
export function mayBypassFetch() {
    const isConfigured = !globalDispatchers().every(isDefaultDispatcher);
    const isHttpMocked = http.ClientRequest.name !== 'ClientRequest';
    return isFetchBuiltIn() && !isConfigured && !fetchTracing.hasSubscribers && !isHttpMocked;
}

/** A replacement of fetch counts as a mock until it has brought an answer from a server. */
export function isFetchMocked() {
    const hasMockAgent = globalDispatchers().some((dispatcher) => dispatcher.isMockActive);
    const isReal = isFetchBuiltIn() || reachesServer.get(globalThis.fetch);
    return hasMockAgent || !isReal;
}

/**
 * Calls fetch, and notes whether a server has answered. HTTP demands a Date header of a server,
 * and mocks do not add one.
 * @param {string} url
 * @param {RequestInit} request
 */
export async function sendByFetch(url, request) {
    const send = fetch;
    const response = await send(url, request);
    if (response.ok) reachesServer.set(send, Boolean(response.headers.get('Date')));
    return response;
}
