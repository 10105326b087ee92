// Catches what a handler throws outside its own promise: in a timer, in a listener or in a promise that it does not await.
import { AsyncLocalStorage } from 'node:async_hooks';

/** @type {AsyncLocalStorage<(error: unknown) => void>} */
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

/**
 * Calls onError for an error of `call` that would end the process. The application's other errors still end it.
 * @type {<Result>(onError: (error: unknown) => void, call: () => Result) => Result}
 */
export function catchingStrays(onError, call) {
    if (!watching) {
        watching = true;
        watchMicrotasks();
        process.on('uncaughtExceptionMonitor', () => {
            const owner = owners.getStore();
            if (owner && process.listenerCount('uncaughtException') === 0) process.once('uncaughtException', owner);
        });
    }
    return owners.run(onError, call);
}
