// Waiting, for a time or for a condition.
import { setTimeout as sleep } from 'node:timers/promises';

export { sleep };

/* Calls fn until it gives a truthy value, and returns that. what: text, or a function that gives it. */
export async function until(fn, what, timeoutMs = 30000) {
    const deadline = Date.now() + timeoutMs;
    for (;;) {
        const value = await fn();
        if (value) return value;
        if (Date.now() > deadline) throw new Error(`did not happen within ${timeoutMs} ms: ${typeof what === 'function' ? what() : what}`);
        await sleep(50);
    }
}
