// Which failed jobs run once more, alone, with QUEEN_TEST_SECOND_RUN=1. A second run excuses only time-outs.
import path from 'node:path';

/** Files that are mainly about crashes, freezes and races. One that is mainly about an interface is not listed, even if it also kills a process. */
const CRASH_TESTS = ['failures', 'frozen_host', 'frozen_primary', 'job_model', 'next_faults', 'patience', 'piggyback', 'queue_model', 'ready_board', 'slow_link', 'spool_order',
    'stall', 'standby', 'stuck', 'transaction_failures', 'work_faults'];
const SEEKS_RARE_FAILURES = /_model|_ledger|_failures|_races|concurrency|(rolling|busy)_upgrade|^tests\/(chaos|failover)\//;

/** How a time-out's message begins: in tests/lib, node:test, AbortSignal and Playwright. */
const TIMEOUT = /^(did not happen within|no answer in|the broker was not quiet within|test timed out after|The operation was aborted due to timeout|[\w.]+: Timeout \d+ms exceeded)/;
/** Output of a sanitizer, cmocka, pgTAP or crashes.mjs. */
const FAULT = /ERROR: \w+Sanitizer|: runtime error: |^\[ +(ERROR|FAILED) +\]|^# Failed test|^crashed: /m;

/** @type {(name: string) => boolean} */
export const isCrashTest = (name) => CRASH_TESTS.includes(path.basename(name, '.test.mjs'));

/**
 * In the model, ledger and crash tests, even a time-out may be the rare lost message that they look for.
 * @param {import('./pool.mjs').Result} result of a job that has failed
 * @param {string[]} messages of the failures that it has reported
 * @returns {boolean}
 */
export function getsSecondRun({ job, output, code, hung }, messages) {
    // Node.js exits with 1 after a failed test. Any other status is that of a crash.
    const isExplained = hung || (code === 1 && messages.length > 0);
    return process.env.QUEEN_TEST_SECOND_RUN === '1' && !job.background
        && !isCrashTest(job.name) && !SEEKS_RARE_FAILURES.test(job.name)
        && isExplained && messages.every((message) => TIMEOUT.test(message)) && !FAULT.test(output);
}
