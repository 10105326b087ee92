// Keeps a handler from ending the process: by process.exit, or by an error in a timer, a listener or a promise that it does not await.
import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';

/** @typedef {{ onError: (error: unknown) => void, isRunning: () => boolean }} Owner */

/** @type {AsyncLocalStorage<Owner | undefined>} */
const owners = new AsyncLocalStorage();
let watching = false;

/** Node forgets a microtask's context before it reports its error, so a handler's is thrown again in a tick. */
function watchMicrotasks() {
    const enqueue = globalThis.queueMicrotask;
    globalThis.queueMicrotask = (callback) => {
        if (!owners.getStore() || typeof callback !== 'function') return enqueue(callback);
        return enqueue(() => {
            try {
                callback();
            } catch (error) {
                process.nextTick(() => { throw error; });
            }
        });
    };
}

/** Only a running job's call fails. A connection that a job opened keeps its context, and may serve the application's shutdown. */
function watchExits() {
    const { exit } = process;
    process.exit = (...status) => {
        if (owners.getStore()?.isRunning()) throw new Error(`the handler called process.exit(${status})`);
        return exit.apply(process, status);
    };
    syncBuiltinESMExports();
}

/** The application's own listener decides instead, and is no part of the job. */
function claimError() {
    const owner = owners.getStore();
    if (!owner) return;
    if (process.listenerCount('uncaughtException') === 0) process.once('uncaughtException', owner.onError);
    else owners.enterWith(undefined);
}

/**
 * Calls onError for an error of `call` that would end the process. The application's other errors still end it.
 * @type {<Result>(owner: Owner, call: () => Result) => Result}
 */
export function catchingStrays(owner, call) {
    if (!watching) {
        watching = true;
        watchMicrotasks();
        watchExits();
        process.on('uncaughtExceptionMonitor', claimError);
    }
    return owners.run(owner, call);
}
