// Which jobs of make test-all belong to make test. They must take less than five minutes on two cores.

/** @typedef {import('./pool.mjs').Job} Job */

const SAMPLES = ['tests/e2e/system/queue_model.test.mjs', 'tests/chaos/kill.test.mjs', 'tests/dashboard/jobs.test.mjs'];
/** The folders and files of tests/e2e that take longest, by how their names start. */
const SLOW = ['ctl/', 'docs/', 'system/', 'ack/failing_work', 'ack/floods', 'ack/old_backlog', 'control/large_queue', 'core/auth_keys', 'core/encryption', 'core/identity',
    'core/openapi', 'core/tenant', 'jobs/history', 'jobs/records', 'jobs/retry_later', 'jobs/revived', 'jobs/rows', 'jobs/states', 'jobs/turns', 'jobs/unique',
    'messages/dlq_copies', 'pop/caught_up', 'pop/consuming_limits', 'pop/fresh_options', 'pop/labels', 'pop/lists', 'push/binary', 'push/push_failures',
    'sqs/audit', 'sqs/encryption', 'sqs/fifo_sends', 'sqs/receive_failures', 'sqs/redrive', 'sqs/roles', 'sqs/tenant',
    'core/request_memory', 'jobs/from_sql', 'pop/pooled_polls', 'pop/undecryptable', 'push/long_delays', 'sqs/fifo_groups', 'sqs/queue_waits',
    'core/auth.', 'jobs/flow_features', 'jobs/no_worker', 'messages/dlq_replay', 'status/parked_replicas', 'transaction/transaction_locks'];

export const LEFT_OUT = 'left out: the linters, the sanitized unit tests, the SQL tests of plans and row counts, '
    + 'the tests of deployment, upgrades, queenctl, the manual and the benchmark, '
    + 'the HTTP tests that kill, freeze, wait for a deadline or take long, and all but one crash test and one browser test; '
    + 'make test-slow runs these, and make test-all runs everything';

/** @type {(job: Job) => boolean} */
const isPlainHttp = (job) => job.name.startsWith('tests/e2e/') && !job.killsOrWaits && !job.needs && !job.startsPostgres
    && !SLOW.some((start) => job.name.startsWith(`tests/e2e/${start}`));

/** @type {(job: Job) => boolean} */
export const isQuick = (job) => job.suite === 'unit' || (job.suite === 'test-sql' && !job.readsPlans) || SAMPLES.includes(job.name) || isPlainHttp(job);
