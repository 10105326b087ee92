// Waits for a condition, or for a limited time.

/**
 * Resolves when the promise does, or after `ms`.
 * @param {number} ms
 * @param {Promise<unknown>} promise
 */
export async function atMost(ms, promise) {
    let timer;
    const timeout = new Promise((resolve) => {
        timer = setTimeout(resolve, ms);
    });
    await Promise.race([promise, timeout]);
    clearTimeout(timer);
}

/** A condition variable. */
export class Changes {
    /** @type {((value?: unknown) => void)[]} */
    #waiting = [];

    notify = () => this.#waiting.splice(0).forEach((wake) => wake());

    /** @param {() => boolean} condition */
    async until(condition) {
        while (!condition()) {
            await new Promise((resolve) => {
                this.#waiting.push(resolve);
            });
        }
    }
}
