// Waiting, for a time or for a condition.
import { setTimeout as sleep } from 'node:timers/promises';

export { sleep };

const LEAST_PAUSE_MS = 50;
const MOST_PAUSE_MS = 250;

/* Calls fn until it gives a truthy value, and returns that. what: text, or a function that gives it.
 * Many a call starts a program and a database session, so the pauses grow to a quarter of the time that has passed. */
export async function until(fn, what, timeoutMs = 30000) {
    const started = Date.now();
    for (;;) {
        const value = await fn();
        if (value) return value;
        const waited = Date.now() - started;
        if (waited > timeoutMs) throw new Error(`did not happen within ${timeoutMs} ms: ${typeof what === 'function' ? what() : what}`);
        await sleep(Math.min(Math.max(waited / 4, LEAST_PAUSE_MS), MOST_PAUSE_MS));
    }
}
