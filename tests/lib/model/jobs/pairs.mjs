// The features of jobs, and the pairs of them that a walk has met. Two features meet if both take effect on one queue within a few rounds.

const ROUNDS_TO_MEET = 4;

// The cases that show that a feature took effect
const FEATURES = Object.entries({
    'reused id': /^push: same id/,
    'unique key': /^unique: merged/,
    delay: /^step: pushDelayed/,
    delayedProcessing: /^pop: a job is delayed/,
    retry: /^settled: failed/,
    postponement: /^settled: retry/,
    'dead letter': /^settled: dlq|^retries used up: dead/,
    replay: /^step: (replay|runDead)/,
    cancel: /^cancel: /,
    run: /^run: /,
    seek: /^step: seek/,
    clear: /^step: clear/,
    'age limit': /^retention: (retentionSeconds|maxWaitTimeSeconds)/,
    completedRetentionSeconds: /^retention: completedRetentionSeconds/,
    'jobHistory on': /^look-up: with a history/,
    'jobHistory off': /^look-up: without a history/,
    maxSize: /^maxSize: refused/,
    maxConcurrency: /^pop held: max_concurrency/,
    rateLimit: /^pop held: rate_limit/,
    pause: /^pop held: (group_)?paused/,
    'second group': /^delivered: to the second group/,
    'named partition': /^delivered: from a named partition/,
    'queen.push': /^(step: pushFromSql|unique: .* from SQL)/,
    transaction: /^transaction with.*: committed/,
    'late ack': /^step: lateAck/,
    schedule: /^step: tick/,
    'waiting poll': /^step: wakePoll/,
    'flow limit': /^flow released: into a place, later/,
    'flow cooldown': /^flow held: by a cooldown/,
    'flow after': /^flow released: after .*later|^flow held: by a failure/,
});

/** @param {string[]} names */
const pairsOf = (names) => names.flatMap((first, i) => names.slice(i + 1).map((second) => `pair: ${first} and ${second}`));

export const REQUIRED_PAIRS = pairsOf(FEATURES.map(([name]) => name)).filter((pair) => pair !== 'pair: jobHistory on and jobHistory off');

/** @param {string[][]} rounds the cases of each round of one walk */
export function pairsMet(rounds) {
    return rounds.flatMap((_, i) => {
        const cases = [...new Set(rounds.slice(i, i + ROUNDS_TO_MEET).flat())];
        return pairsOf(FEATURES.filter(([, pattern]) => cases.some((name) => pattern.test(name))).map(([name]) => name));
    });
}
