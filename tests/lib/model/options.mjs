// The queue options of a walk. Every duration is a multiple of half an hour, so the real time that a walk takes decides nothing.

export const HOUR = 3600;
export const FALLBACK_POLL_MS = 500;

const RETENTION = [
    {},
    { retentionEnabled: true, retentionSeconds: 6 * HOUR },
    { retentionEnabled: true, completedRetentionSeconds: 2 * HOUR },
    { maxWaitTimeSeconds: 4 * HOUR },
    { retentionSeconds: HOUR, completedRetentionSeconds: HOUR }, // not enabled
];

/* Consecutive variants take the main options in turn, so that a few walks have them all. */
export function someOptions(random, variant) {
    const inTurn = (values) => values[variant % values.length];
    const deadLetterQueue = random.chance(0.7);
    return {
        leaseTime: random.pick([1, 1, 2]) * HOUR,
        dedupWindowSeconds: inTurn([0, 1, 24, 1, 0, 0, 1, 24]) * HOUR,
        deadLetterQueue,
        dlqAfterMaxRetries: deadLetterQueue,
        maxDeliveries: inTurn([0, 1, 2, 0, 1, 0, 2]),
        retryLimit: random.pick([0, 1, 1, 2, 3]),
        retryScope: random.pick(['batch', 'message']),
        retryDelay: random.pick([0, HOUR * 1000]),
        retryBackoff: random.pick([1, 2, 4]),
        retryDelayMax: 3 * HOUR * 1000,
        retentionEnabled: false,
        retentionSeconds: 0,
        completedRetentionSeconds: 0,
        maxWaitTimeSeconds: 0,
        ...inTurn(RETENTION),
    };
}

/* Changes one limit or both. A window of the rate ends on a half hour, because the server may count a message a little longer. */
export function someLimits(random) {
    const maxConcurrency = random.pick([null, 0, 1, 1, 2]);
    const rateLimit = random.chance(0.6) ? { messages: random.pick([2, 4, 7, 12]), perSeconds: random.pick([0.5, 1.5, 2.5, 3.5]) * HOUR } : null;
    return random.pick([{ maxConcurrency, rateLimit }, { maxConcurrency }, { rateLimit }]);
}
