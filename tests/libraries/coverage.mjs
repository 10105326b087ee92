// Lets c8 and coverage.py measure the drivers. Tests end them with SIGKILL, which leaves no time to save coverage.
import { setTimeout as sleep } from 'node:timers/promises';

const { NODE_V8_COVERAGE, COVERAGE_PROCESS_START, COVERAGE_FILE } = process.env;
const IS_MEASURED = Boolean(NODE_V8_COVERAGE || COVERAGE_PROCESS_START);
const SAVE_MS = 3000; // A frozen driver never saves.
const SAVE_AT_SIGNAL = `
    import { takeCoverage } from 'node:v8';
    process.on('SIGALRM', () => {
        takeCoverage();
        process.kill(process.pid, 'SIGKILL');
    });`;

export const COVERAGE_ENV = IS_MEASURED
    ? { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(SAVE_AT_SIGNAL)}`, COVERAGE_PROCESS_START, COVERAGE_FILE }
    : {};

/** Kills a driver that was started with COVERAGE_ENV. */
export async function killDriver({ child, ended }) {
    if (IS_MEASURED) {
        child.kill('SIGALRM');
        await Promise.race([ended, sleep(SAVE_MS)]);
    }
    child.kill('SIGKILL');
}
