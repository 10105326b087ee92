// The mistakes that a fake refuses as the broker does. The client checks the rest of its arguments.

/** @import { Flow } from '../types.mjs' */

const MAX_SECONDS = 315_360_000; // Of a delay or a period.
const MAX_CONCURRENCY = 10_000;

/** Becomes an answer with the status 400. */
export class BadRequest extends Error {}

/** @param {{ delaySeconds?: number }} time */
export function checkDelay({ delaySeconds = 0 }) {
    if (delaySeconds > MAX_SECONDS) {
        throw new BadRequest(`delaySeconds: the limit is ${MAX_SECONDS} s from now`);
    }
}

/** @param {Partial<Flow>} flow */
export function checkFlow({ concurrency, cooldownSeconds, after } = {}) {
    if (concurrency == null) {
        if (cooldownSeconds) throw new BadRequest('flow.cooldownSeconds needs flow.concurrency');
        return;
    }
    const isInRange = concurrency >= 1 && concurrency <= MAX_CONCURRENCY;
    if (!isInRange || !Number.isInteger(concurrency)) {
        throw new BadRequest(
            `flow.concurrency must be a whole number from 1 to ${MAX_CONCURRENCY}`,
        );
    }
    if (after) throw new BadRequest('give flow.concurrency or flow.after, not both');
}

/** @param {{ cron?: string, everySeconds?: number }} schedule */
export function checkSchedule({ cron, everySeconds }) {
    if ((cron == null) === (everySeconds == null)) {
        throw new BadRequest('cron or everySeconds is required, but not both');
    }
    if (everySeconds == null) return;
    if (everySeconds < 1 || everySeconds > MAX_SECONDS) {
        throw new BadRequest(`everySeconds must be from 1 to ${MAX_SECONDS}`);
    }
}
