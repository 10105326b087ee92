// Starts handlers one after another. Handlers that block the event loop would otherwise keep
// it from the worker until the last has ended.
import { sleep } from '../http/timers.mjs';

// From a microtask, this waits for all other microtasks, but for no turn of the loop.
const microtasksEnd = () =>
    new Promise((resolve) => {
        process.nextTick(resolve);
    });

export class BlockedLoop {
    #blockedMs;
    #catchUp;
    /** @type {(() => void)[]} */
    #waiting = [];

    /**
     * @param {number} blockedMs after so long without a turn of the loop, the next start waits
     * @param {() => Promise<void>} catchUp what it waits for
     */
    constructor(blockedMs, catchUp) {
        this.#blockedMs = blockedMs;
        this.#catchUp = catchUp;
    }

    /**
     * The caller must start its handler as soon as this resolves.
     * @returns {Promise<void>}
     */
    nextStart() {
        return new Promise((resolve) => {
            this.#waiting.push(resolve);
            if (this.#waiting.length === 1) this.#startAll();
        });
    }

    async #startAll() {
        let since = performance.now();
        while (this.#waiting.length > 0) {
            const [start] = this.#waiting;
            start();
            await microtasksEnd();
            if (performance.now() - since >= this.#blockedMs) {
                await sleep(1); // Overdue timers run first.
                await this.#catchUp();
                since = performance.now();
            }
            this.#waiting.shift(); // Only now, so that no second loop starts meanwhile.
        }
    }
}
