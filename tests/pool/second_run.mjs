// Which failed jobs run once more, alone, with QUEEN_TEST_SECOND_RUN=1.
import path from 'node:path';

/** Files that are mainly about crashes, freezes and races. One that is mainly about an interface is not listed, even if it also kills a process. */
const CRASH_TESTS = ['failures', 'frozen_host', 'frozen_primary', 'job_model', 'next_faults', 'patience', 'piggyback', 'queue_model', 'ready_board', 'slow_link', 'spool_order',
    'stall', 'standby', 'stuck', 'transaction_failures', 'work_faults'];
const SEEKS_RARE_FAILURES = /_model|_ledger|_failures|_races|concurrency|(rolling|busy)_upgrade|^tests\/(chaos|failover)\//;
const SANITIZER_REPORT = /ERROR: \w+Sanitizer|: runtime error: /;

/** The first releases had no folders. @type {(name: string) => boolean} */
export const isCrashTest = (name) => CRASH_TESTS.includes(path.basename(name, '.test.mjs'));

/**
 * The model, ledger and crash tests and the sanitizers look for rare failures, which a second run would hide.
 * @param {import('./pool.mjs').Result} result of a job that has failed
 * @returns {boolean}
 */
export function getsSecondRun({ job, output }) {
    return process.env.QUEEN_TEST_SECOND_RUN === '1' && !job.background
        && !isCrashTest(job.name) && !SEEKS_RARE_FAILURES.test(job.name) && !SANITIZER_REPORT.test(output);
}
