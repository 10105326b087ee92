// Settings that a released test file needs for its set-up on the current server. All of its assertions still apply.
// `releases` and `file` are as in exceptions.mjs.

/** @type {{releases: string[], file: string, env: Record<string, string>}[]} */
export const SETTINGS = [
    // It blocks all of its calls at once, so each needs a connection. Three of them use the ack lane: an ack by hash,
    // the release of a lock, and an ack that the worker takes over from the blocked flusher. The poll of the queue lists runs there too.
    { releases: ['f596b3d'], file: 'standby', env: { QUEEN_ACK_CONNECTIONS: '4' } },
    // With the patches, its twelve default walks do not meet a tick into a paused queue.
    { releases: ['6ce9280'], file: 'system/queue_model', env: { QUEEN_TEST_WALKS: '15' } },
    // These count log_pop_serve_v1 as a search, and later ones as a claim.
    { releases: ['b02cbabf', '0d308695'], file: 'pop/everyday', env: { QUEEN_TEST_SERVE_IS_SEARCH: '1' } },
];
