// Where the latest release's manual no longer holds, on purpose. README.md says how to add an entry.

/**
 * @typedef {object} Entry
 * @property {string} file of files.mjs
 * @property {string} test the name of the one that fails
 * @property {RegExp} error matches its message, so that another failure of that test is noticed
 * @property {string} changelog words of the line that tells users what to do
 */

/** @type {Entry[]} */
export const ADMITTED = [
    {
        file: 'tests/e2e/docs/commands.test.mjs',
        test: 'none of them raised a warning about its input',
        error: /input ignored or adjusted/,
        changelog: 'Remove `enforce`',
    },
    {
        file: 'tests/clients/examples.test.mjs',
        test: 'raised no warning about its input',
        error: /input ignored or adjusted/,
        changelog: 'Remove `enforce`',
    },
    {
        file: 'tests/clients/examples.test.mjs',
        test: 'bills orders that were placed twice once, and retries the poison order until it is a dead letter',
        error: /'retryDelay'/,
        changelog: 'Remove `enforce`',
    },
    ...['configure', 'apply'].flatMap((way) => ['a new', 'an existing'].map((queue) => ({
        file: 'tests/e2e/docs/statements.test.mjs',
        test: `${way} warns that spread 0 makes ${queue} job queue serial, and null undoes it`,
        error: /gave 200 .*expected 204/,
        changelog: '`spread: 0` no longer makes a job queue serial',
    }))),
    {
        file: 'tests/e2e/docs/commands.test.mjs',
        test: 'exactly-once',
        error: /rejected_ack/,
        changelog: '`ack_rejected` is now `rejected_ack`',
    },
    {
        file: 'tests/e2e/docs/migration.test.mjs',
        test: 'confines a caller by the claim of its token, and not by X-Queen-Scope',
        error: /403 !== 204/,
        changelog: '`X-Queen-Scope` was ignored',
    },
    {
        file: 'tests/e2e/docs/migration.test.mjs',
        test: 'answers the missing routes with the status in the table',
        error: /405 !== 404/,
        changelog: '`/api/v1/feed` no longer answers 404',
    },
    {
        file: 'tests/e2e/docs/migration.test.mjs',
        test: 'refuses where on a pop and on a subscription',
        error: /404 !== 400/,
        changelog: 'A pop with `where` makes a',
    },
    {
        file: 'tests/e2e/core/identity.test.mjs',
        test: 'Supabase',
        error: /Insufficient permissions/,
        changelog: "The operator's role grants nothing in a token that has a tenant",
    },
    {
        file: 'tests/e2e/core/identity.test.mjs',
        test: 'queenctl check passes each recipe, and reports what is unsafe or unreadable',
        error: /JWT_JWKS_URL needs JWT_AUDIENCE/,
        changelog: '`JWT_JWKS_URL` needs `JWT_AUDIENCE`',
    },
    {
        file: 'tests/e2e/docs/statements.test.mjs',
        test: 'a replay in docs/jobs.md also reaches a group that has completed the job',
        error: /\^dlq:/,
        changelog: 'now replay only to the failed group',
    },
    {
        file: 'tests/e2e/docs/statements.test.mjs',
        test: 'a failed message in a named partition of a job queue is overtaken, unless the order is strict',
        error: /gave 204 , expected second/,
        changelog: 'named partitions of a new job queue keep their order',
    },
    ...[2, 3].map((column) => ({
        file: 'tests/e2e/docs/statements.test.mjs',
        test: `column ${column} of the table of kinds says what works`,
        error: /reading 'status'/,
        changelog: 'a `uniqueKey` outside a job queue',
    })),
];
