// Keeps a handler from ending the process: by process.exit, or by an error in a timer,
// a listener or a promise that it does not await.
import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import { processWide } from './process_wide.mjs';

/**
 * @typedef {object} Owner
 * @property {(error: unknown) => void} onError
 * @property {(error: Error) => void} onExit throws to prevent the exit
 */

/** @type {AsyncLocalStorage<Owner | undefined>} */
const owners = new AsyncLocalStorage();
let users = 0;
/** @type {(() => void)[]} */
let restores = [];

/**
 * @template Host
 * @template {keyof Host} Name
 * @param {Host} host
 * @param {Name} name
 * @param {Host[Name]} replacement
 * @returns {() => void} undoes the patch, unless other code has wrapped it since
 */
function patch(host, name, replacement) {
    const original = host[name];
    host[name] = replacement;
    return () => {
        if (host[name] === replacement) host[name] = original;
    };
}

/**
 * Node forgets a microtask's context before it reports its error. So the error of a handler's
 * microtask is thrown again in a tick, which keeps the context.
 */
function watchMicrotasks() {
    const enqueue = globalThis.queueMicrotask;
    return patch(globalThis, 'queueMicrotask', (callback) => {
        const needsGuard = owners.getStore() && typeof callback === 'function';
        if (!needsGuard) return enqueue(callback);
        return enqueue(() => {
            try {
                callback();
            } catch (error) {
                process.nextTick(() => {
                    throw error;
                });
            }
        });
    });
}

function watchExits() {
    const { exit } = process;
    return patch(process, 'exit', (...status) => {
        owners.getStore()?.onExit(new Error(`the handler called process.exit(${status})`));
        return exit.apply(process, status);
    });
}

/**
 * Sentry's listener stands in for Node's default: it reports one error, and ends the process.
 * @param {Function} listener
 */
function isFromSentry(listener) {
    return '_errorHandler' in listener;
}

/** If the application has its own listener, that decides instead, outside the job's context. */
function claimError() {
    const owner = owners.getStore();
    if (!owner) return;
    const listeners = process.listeners('uncaughtException');
    if (!listeners.every(isFromSentry)) {
        owners.enterWith(undefined);
        return;
    }
    for (const listener of listeners) process.off('uncaughtException', listener);
    process.once('uncaughtException', (error) => {
        for (const listener of listeners) process.on('uncaughtException', listener);
        owner.onError(error);
    });
}

/** The guards stay until each call has had its remove(). */
function install() {
    users++;
    if (users > 1) return;
    restores = [watchMicrotasks(), watchExits()];
    syncBuiltinESMExports();
    process.on('uncaughtExceptionMonitor', claimError);
}

function remove() {
    users--;
    if (users > 0) return;
    for (const restore of restores) restore();
    syncBuiltinESMExports();
    process.off('uncaughtExceptionMonitor', claimError);
}

/**
 * While the guards are installed, the owner gets the errors of `call` that would end the process.
 * The application's other errors still end it.
 * @template Result
 * @param {Owner | undefined} owner
 * @param {() => Result} call
 * @returns {Result}
 */
function catching(owner, call) {
    return users > 0 ? owners.run(owner, call) : call();
}

const guards = processWide('guards', () => ({ install, remove, catching }));
export const installGuards = guards.install;
export const removeGuards = guards.remove;
export const catchingStrays = guards.catching;
