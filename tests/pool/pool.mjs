// One pool for the jobs of all suites. Tests start longest first, as the CPU has time for them.
// The builds that tests need come first, because beside many servers they would get little CPU time.
// Other background jobs run beside the tests, in the given order. Linters have a low priority.
import { execFileSync } from 'node:child_process';
import { setMaxListeners } from 'node:events';
import { Capacity, CORES, SAMPLE_MS } from './capacity.mjs';
import { buildContain, runCommand } from './command.mjs';
import { inStartOrder } from './durations.mjs';
import { Instances } from './instances.mjs';
import { useScratch } from './scratch.mjs';

/**
 * @typedef {object} Job
 * @property {string} name
 * @property {string} suite
 * @property {string[]} command
 * @property {NodeJS.ProcessEnv} [env]
 * @property {boolean} [background] it only computes, and no timeout can fail it
 * @property {Job} [needs] a job that must have passed; the pool adds it
 * @property {'shared' | 'sqs' | 'own'} [instance] which kind of instance it uses; 'sqs' is a shared one with that endpoint
 * @property {boolean} [startsPostgres] whether it may start servers without an instance
 * @property {boolean} [isSql] whether it starts from the cluster of the SQL tests
 * @property {string} [source] the file by which quick.txt selects it, if that is not its name
 * @property {boolean} [installs] it downloads or builds what it tests
 * @property {boolean} [showsOutput] also when it passes
 * @property {boolean} [isSeed] a random seed of make soak: its end is always printed, and its whole output if it fails
 * @property {() => void} [passed]
 *
 * @typedef {import('./command.mjs').Outcome & {job: Job, isSecondRun: boolean}} Result
 * @typedef {(result: Result, left: number) => boolean} Finished gets the number of jobs that have not ended, and says whether this one deserves a second run
 */

const LIMIT_SECONDS = Number(process.env.QUEEN_TEST_JOB_SECONDS ?? 900);
const BUILD_LIMIT_SECONDS = 2 * LIMIT_SECONDS;

function prepareEnvironment() {
    // Debian's psql is a Perl script that takes longer than most statements.
    process.env.PATH = `${execFileSync('pg_config', ['--bindir'], { encoding: 'utf8' }).trim()}:${process.env.PATH}`;
    delete process.env.DATABASE_URL; // another application's; it would stop every first start
    delete process.env.NODE_EXTRA_CA_CERTS; // doubles the time that Node.js takes to start, and tests stay on loopback
    delete process.env.NODE_TEST_CONTEXT;
}

/**
 * @param {string} why
 * @returns {import('./command.mjs').Outcome}
 */
const notRun = (why) => ({ code: null, output: `did not run: ${why}`, hung: false, seconds: 0, cpuSeconds: 0 });

class Pool {
    #capacity = new Capacity();
    #instances = new Instances();
    #interruption = new AbortController();
    /** @type {Map<Job, Promise<void>>} */
    #running = new Map();
    /** @type {Map<Job, boolean>} */
    #passed = new Map();
    /** @type {Job[]} */
    #secondRuns = [];
    #builds;
    #waiting;
    #finished;
    #further;

    /**
     * @param {Job[]} jobs
     * @param {Finished} finished
     * @param {Iterator<Job>} [further]
     */
    constructor(jobs, finished, further) {
        this.#builds = [...new Set(jobs.flatMap((job) => job.needs ?? []))];
        const all = [...new Set([...this.#builds, ...jobs])];
        const tests = inStartOrder(all.filter((job) => !job.background));
        this.#waiting = new Set([...all.filter((job) => job.background), ...tests]);
        this.#finished = finished;
        this.#further = further;
        setMaxListeners(0, this.#interruption.signal);
    }

    /**
     * @param {Job} job
     * @returns {boolean}
     */
    #isReady(job) {
        return job.background || this.#builds.every((build) => this.#passed.has(build));
    }

    /**
     * @param {Job} job
     * @returns {Promise<import('./command.mjs').Outcome>}
     */
    async #execute(job) {
        if (job.needs && !this.#passed.get(job.needs)) return notRun(`${job.needs.name} failed`);
        const bare = job.startsPostgres ? await this.#instances.lendBareCluster() : {};
        const sql = job.isSql ? await this.#instances.lendSqlCluster() : {};
        const run = (env = {}) => runCommand(job.command, {
            env: { ...process.env, QUEEN_TEST_SECOND_RUN: undefined, ...job.env, ...bare, ...sql, ...env },
            lowPriority: job.suite === 'lint' && [...this.#running.keys(), ...this.#waiting].some((other) => !other.background && this.#isReady(other)),
            limitSeconds: job.background || job.installs ? BUILD_LIMIT_SECONDS : LIMIT_SECONDS,
            signal: this.#interruption.signal,
        });
        return job.instance ? this.#instances.lend(job.instance, run) : run();
    }

    /** @param {Job} job */
    #start(job) {
        this.#waiting.delete(job);
        this.#running.set(job, this.#execute(job).catch((error) => notRun(error.message)).then((outcome) => {
            const isSecondRun = this.#passed.has(job);
            this.#running.delete(job);
            this.#passed.set(job, outcome.code === 0);
            if (outcome.code === 0) job.passed?.();
            if (this.#interruption.signal.aborted) return;
            const again = this.#finished({ ...outcome, job, isSecondRun }, this.#waiting.size + this.#running.size);
            if (again && !isSecondRun) this.#secondRuns.push(job);
        }));
    }

    #startWhatFits() {
        for (const job of this.#waiting) {
            if (!this.#isReady(job)) continue;
            const running = [...this.#running.keys()].filter((other) => !other.background === !job.background);
            if (job.background ? running.length < CORES : this.#capacity.admits(running.length)) this.#start(job);
            else if (!job.background) return;
        }
        while (this.#further && this.#waiting.size === 0 && this.#capacity.admits(this.#running.size)) {
            const { done, value } = this.#further.next();
            if (done) this.#further = undefined;
            else this.#start(value);
        }
    }

    /** @returns {Promise<boolean>} false if a signal ended it early */
    async run() {
        const interrupt = () => {
            this.#waiting.clear();
            this.#further = undefined;
            this.#interruption.abort();
        };
        const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'];
        for (const signal of signals) process.on(signal, interrupt);
        const sampler = setInterval(() => this.#startWhatFits(), SAMPLE_MS / 4);
        try {
            for (this.#startWhatFits(); this.#running.size > 0; this.#startWhatFits()) await Promise.race(this.#running.values());
            for (const job of this.#secondRuns) {
                if (this.#interruption.signal.aborted) break;
                this.#start(job);
                await this.#running.get(job);
            }
        } finally {
            clearInterval(sampler);
            await this.#instances.close();
            for (const signal of signals) process.off(signal, interrupt);
        }
        return !this.#interruption.signal.aborted;
    }
}

/**
 * Runs every job, whatever fails. Second runs come last, one at a time.
 * @param {Job[]} jobs
 * @param {Finished} finished called after each run
 * @param {Iterator<Job>} [further] tests that start after the jobs. The pool takes each one at the moment when it can start it.
 * @returns {Promise<boolean>} false if a signal ended the run early
 */
export function runJobs(jobs, finished, further) {
    prepareEnvironment();
    buildContain();
    const removeScratch = useScratch();
    return new Pool(jobs, finished, further).run().finally(removeScratch);
}
