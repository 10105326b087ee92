// Lets a fixed number of jobs run, and says how many more are worth fetching ahead of their turn.

const AHEAD_SECONDS = 0.02; // of work: more than a round trip to the broker
const MAX_AHEAD = 100;
const MAX_WAIT_MS = 1000;

export class Turns {
    #free;
    /** @type {Set<(granted: boolean) => void>} oldest first */
    #waiting = new Set();
    #perSecond = 0; // a moving average of the turns that end
    #lastEndMs = 0;

    /** @param {number} concurrency */
    constructor(concurrency) {
        this.#free = concurrency;
    }

    /** It is 0 below 50 jobs a second. */
    get ahead() {
        return Math.min(Math.floor(this.#perSecond * AHEAD_SECONDS), MAX_AHEAD);
    }

    /** Resolves to false if the running jobs turn out to be long. Otherwise end() must follow. @returns {Promise<boolean>} */
    async take() {
        if (this.#free > 0) {
            this.#free--;
            return true;
        }
        return new Promise((resolve) => {
            const answer = (/** @type {boolean} */ granted) => {
                if (!granted) this.#perSecond = 0;
                clearTimeout(timer);
                this.#waiting.delete(answer);
                resolve(granted);
            };
            const timer = setTimeout(answer, MAX_WAIT_MS, false);
            this.#waiting.add(answer);
        });
    }

    end() {
        const now = performance.now(), [next] = this.#waiting;
        this.#perSecond = this.#perSecond * Math.exp((this.#lastEndMs - now) / 1000) + 1;
        this.#lastEndMs = now;
        if (next) next(true);
        else this.#free++;
    }
}
