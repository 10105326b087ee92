// Waits for a condition, or for a limited time.

/** Resolves when the promise does, or after `ms`. @type {(ms: number, promise: Promise<unknown>) => Promise<void>} */
export async function atMost(ms, promise) {
    let timer;
    await Promise.race([
        promise,
        new Promise((resolve) => {
            timer = setTimeout(resolve, ms);
        }),
    ]);
    clearTimeout(timer);
}

/** A condition variable. */
export class Changes {
    /** @type {((value?: unknown) => void)[]} */
    #waiting = [];

    notify = () => this.#waiting.splice(0).forEach((wake) => wake());

    /** @param {() => boolean} condition */
    async until(condition) {
        while (!condition())
            await new Promise((resolve) => {
                this.#waiting.push(resolve);
            });
    }
}
