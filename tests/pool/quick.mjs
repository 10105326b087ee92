// Which jobs of make test-all belong to make test. They must take less than five minutes on two cores.

/** @typedef {import('./pool.mjs').Job} Job */

const SAMPLES = ['tests/e2e/system/queue_model.test.mjs', 'tests/chaos/kill.test.mjs', 'tests/dashboard/jobs.test.mjs'];
/** The folders and files of tests/e2e that take longest, by how their names start. */
const SLOW = ['clients/', 'ctl/', 'docs/', 'sqs/', 'streams/', 'system/', 'ack/failing_work', 'ack/floods', 'ack/old_backlog', 'control/configure_wait',
    'control/large_queue', 'core/auth', 'core/encryption', 'core/identity', 'core/openapi', 'core/request_memory', 'core/tenant', 'jobs/flow_features',
    'jobs/from_sql', 'jobs/history', 'jobs/no_worker', 'jobs/records', 'jobs/retry_later', 'jobs/revived', 'jobs/rows', 'jobs/states', 'jobs/turns',
    'jobs/unique', 'messages/dlq_copies', 'messages/dlq_replay', 'pop/caught_up', 'pop/consuming_limits', 'pop/fresh_options', 'pop/labels', 'pop/lists',
    'pop/pooled_polls', 'pop/undecryptable', 'push/binary', 'push/long_delays', 'push/push_failures', 'schedules/blocked', 'status/parked_replicas',
    'transaction/transaction_locks'];

export const LEFT_OUT = 'left out: the linters, the sanitized unit tests, the SQL tests of plans and row counts, the job model, '
    + 'the tests of deployment, upgrades, queenctl, clients, SQS, streams, the manual and the benchmark, '
    + 'the HTTP tests that kill, freeze, wait for a deadline or take long, and all but one crash test and one browser test; '
    + 'make test-slow runs these, and make test-all runs everything';

/** @type {(job: Job) => boolean} */
const isPlainHttp = (job) => job.name.startsWith('tests/e2e/') && !job.killsOrWaits && !job.needs && !job.startsPostgres
    && !SLOW.some((start) => job.name.startsWith(`tests/e2e/${start}`));

/** @type {(job: Job) => boolean} */
export const isQuick = (job) => job.suite === 'unit' || (job.suite === 'test-sql' && !job.readsPlans) || SAMPLES.includes(job.name) || isPlainHttp(job);
