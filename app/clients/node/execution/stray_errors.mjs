// Keeps a handler from ending the process: by process.exit, or by an error in a timer, a listener or a promise that it does not await.
import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import { processWide } from './process_wide.mjs';

/** @typedef {{ onError: (error: unknown) => void, onExit: (error: Error) => void }} Owner `onExit` throws to prevent the exit. */

/** @type {AsyncLocalStorage<Owner | undefined>} */
const owners = new AsyncLocalStorage();
let users = 0;
/** @type {(() => void)[]} */
let restores = [];

/**
 * Returns what undoes it. A patch that someone else has wrapped since stays, and passes all calls on.
 * @type {<Host, Name extends keyof Host>(host: Host, name: Name, replacement: Host[Name]) => () => void}
 */
function patch(host, name, replacement) {
    const original = host[name];
    host[name] = replacement;
    return () => {
        if (host[name] === replacement) host[name] = original;
    };
}

/** Node forgets a microtask's context before it reports its error, so a handler's is thrown again in a tick. */
function watchMicrotasks() {
    const enqueue = globalThis.queueMicrotask;
    return patch(globalThis, 'queueMicrotask', (callback) => {
        if (!owners.getStore() || typeof callback !== 'function') return enqueue(callback);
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

/** The application's own listener decides instead, and is no part of the job. */
function claimError() {
    const owner = owners.getStore();
    if (!owner) return;
    if (process.listenerCount('uncaughtException') === 0)
        process.once('uncaughtException', owner.onError);
    else owners.enterWith(undefined);
}

/** The guards stay until each call has had its remove(). */
function install() {
    if (users++ > 0) return;
    restores = [watchMicrotasks(), watchExits()];
    syncBuiltinESMExports();
    process.on('uncaughtExceptionMonitor', claimError);
}

function remove() {
    if (--users > 0) return;
    for (const restore of restores) restore();
    syncBuiltinESMExports();
    process.off('uncaughtExceptionMonitor', claimError);
    owners.disable(); // Up to Node 22, a storage in use slows every promise.
}

/**
 * While the guards are installed, the owner gets the errors of `call` that would end the process. The application's other errors still end it.
 * @type {<Result>(owner: Owner | undefined, call: () => Result) => Result}
 */
const catching = (owner, call) => (users > 0 ? owners.run(owner, call) : call());

const guards = processWide('guards', () => ({ install, remove, catching }));
export const installGuards = guards.install,
    removeGuards = guards.remove,
    catchingStrays = guards.catching;
