// Prints the crashes in an instance's logs before a test removes them, so that second_run.mjs does not excuse the time-out that follows one.
// The pool loads this into each test.
import { Instance } from '../lib/instance.mjs';

/** SIGILL, SIGABRT, SIGBUS, SIGFPE and SIGSEGV, in the words of the pool, a supervisor, nginx and PostgreSQL. Tests kill with other signals. */
const CRASH = /^.*((ended with|exited on|terminated by) signal (4|6|7|8|11)|ended with status (132|134|135|136|139))\b.*$/gm;
const LOGS = ['worker', 'flusher', 'keeper', 'nginx', 'postgres'];

const { stop } = Instance.prototype;

/** @this {Instance} */
Instance.prototype.stop = function reportAndStop() {
    for (const line of LOGS.flatMap((name) => this.log(name).match(CRASH) ?? [])) console.log(`\ncrashed: ${line}`);
    return stop.call(this);
};
