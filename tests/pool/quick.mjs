// Which jobs of make test-all belong to make test. They must take less than five minutes on two cores.

/** @typedef {import('./pool.mjs').Job} Job */

const WHOLE_SUITES = ['unit', 'test-sql'];
const SAMPLES = ['tests/e2e/system/queue_model.test.mjs', 'tests/chaos/kill.test.mjs', 'tests/dashboard/jobs.test.mjs'];
/** Files that run other files again with other settings, or that start many instances. */
const SLOW_HTTP = /\/(system\/\w+|core\/(tenants|tenant_tokens|openapi|identity|auth_keys))\.test\.mjs$/;

export const LEFT_OUT = 'left out: the linters, the sanitized unit tests, the tests of deployment, upgrades and the benchmark, '
    + 'the HTTP tests that kill, freeze, wait for a deadline or take long, and all but one crash test and one browser test; '
    + 'make test-slow runs these, and make test-all runs everything';

/** @type {(job: Job) => boolean} */
const isPlainHttp = (job) => job.name.startsWith('tests/e2e/') && !job.needsCore && !job.needs && !job.startsPostgres && !SLOW_HTTP.test(job.name);

/** @type {(job: Job) => boolean} */
export const isQuick = (job) => WHOLE_SUITES.includes(job.suite) || SAMPLES.includes(job.name) || isPlainHttp(job);
