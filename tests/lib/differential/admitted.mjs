// The intended differences from the latest release. README.md says how to add one.

/**
 * @typedef {object} Entry
 * @property {string} changelog words of the line that tells users what to do
 * @property {import('./client.mjs').Step[]} example a program that differs in this way at its last step
 * @property {Record<string, string>} [env] settings with which the current build answers as the release did
 * @property {import('./side.mjs').Patch[]} [patches] take this one change out of the current build's SQL
 */

/** @type {Entry[]} */
export const ADMITTED = [
    {
        changelog: 'A job no longer shows `flow.strict`',
        example: [
            { do: 'configure', queue: 'q', options: { profile: 'jobs' } },
            { do: 'push', items: [{ queue: 'q', id: 'a', flow: { key: 'f', strict: true } }] },
            { do: 'showJob', queue: 'q', id: 'a' },
        ],
        patches: [['job_flow_v1', /'after', v_job.after,/, "'after', v_job.after, 'strict', true,"]],
    },
];
