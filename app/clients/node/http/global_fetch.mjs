// Finds out what the application and its tools have done to the global fetch.
import { channel } from 'node:diagnostics_channel';
import http from 'node:http';

const DISPATCHER_KEYS = [1, 2].map((version) => Symbol.for(`undici.globalDispatcher.${version}`));
const BUILT_IN_SOURCE = /lazyUndici\(\)|'internal\/deps\/undici\/undici'/;
const STOCK_AGENTS = ['Agent', 'ProxyAgent', 'EnvHttpProxyAgent'];
/** Sentry and OpenTelemetry both give their function this name. */
const TRACER_SUBSCRIBER = /^bound _?onRequestCreated|=> onRequestCreated\(config, /;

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

/**
 * undici keeps a dispatcher's settings under symbols.
 * @param {any} dispatcher
 * @returns {Record<string, any>}
 */
function settingsOf(dispatcher) {
    const symbols = Object.getOwnPropertySymbols(dispatcher);
    return Object.fromEntries(symbols.map((symbol) => [symbol.description, dispatcher[symbol]]));
}

/** Whether undici has made it, and the agents inside it, without a function of the application. */
const isStock = memoized((dispatcher) => {
    const settings = settingsOf(dispatcher);
    const kind = dispatcher.constructor ?? Object;
    const isSubclass = Object.getPrototypeOf(kind).name !== 'DispatcherBase';
    const isStockClass = STOCK_AGENTS.includes(kind.name) && !isSubclass;
    const hasOwnFactory = settings.factory && settings.factory.name !== 'defaultFactory';
    const agents = Object.keys(settings).filter((name) => name.endsWith('proxy agent'));
    return (
        isStockClass &&
        !hasOwnFactory &&
        !settings.options?.interceptors &&
        agents.every((name) => isPlain(settings[name]))
    );
});

/** A function that is assigned to a prototype lacks the syntax of a method. */
const isClassMethod = memoized((dispatch) =>
    /^dispatch\s*\(/.test(Function.prototype.toString.call(dispatch)),
);

/**
 * Whether the dispatcher runs only undici's code. Its method can be replaced at any time.
 * @param {any} dispatcher
 * @returns {boolean}
 */
function isPlain(dispatcher) {
    const isIntercepted = dispatcher.dispatch !== Object.getPrototypeOf(dispatcher).dispatch;
    return !isIntercepted && isStock(dispatcher) && isClassMethod(dispatcher.dispatch);
}

/** Any use of fetch installs an Agent without options. */
const hasDefaultOptions = memoized((dispatcher) => {
    const { options } = settingsOf(dispatcher);
    if (!options) return false;
    return Object.values(options).every((value) => [undefined, Infinity].includes(value));
});

/** A subscriber can add headers to the request, unless it takes no parameter. */
const isHarmless = memoized((subscriber) => {
    const source = Function.prototype.toString.call(subscriber);
    return TRACER_SUBSCRIBER.test(subscriber.name + source) || source.startsWith('() =>');
});

function globalDispatchers() {
    return DISPATCHER_KEYS.map((key) => Reflect.get(globalThis, key)).filter(Boolean);
}

function isFetchBuiltIn() {
    return typeof fetch === 'function' && isBuiltIn(fetch);
}

/** False if the application has replaced, configured or traced fetch, or has mocked node:http. */
export function mayBypassFetch() {
    const isConfigured = globalDispatchers().some(
        (dispatcher) => !isPlain(dispatcher) || !hasDefaultOptions(dispatcher),
    );
    const isHttpMocked = http.ClientRequest.name !== 'ClientRequest';
    return isFetchBuiltIn() && !isConfigured && !fetchTracing.hasSubscribers && !isHttpMocked;
}

/** undici 8 puts a wrapper of its global dispatcher under the older key. */
function hasOwnDispatcher() {
    const dispatchers = globalDispatchers();
    const startsWithWrapper = dispatchers[0]?.constructor?.name === 'Dispatcher1Wrapper';
    if (startsWithWrapper && dispatchers.length > 1) dispatchers.shift();
    return !dispatchers.every(isPlain);
}

/** Node's list of subscribers is private. If it is gone, any code may have subscribed. */
function hasOwnSubscriber() {
    if (!fetchTracing.hasSubscribers) return false;
    return !Reflect.get(fetchTracing, '_subscribers')?.every(isHarmless);
}

/** Whether code of the application sees each request, and so can give it a caller's headers. */
export function mayChangeRequests() {
    return !isFetchBuiltIn() || hasOwnDispatcher() || hasOwnSubscriber();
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
