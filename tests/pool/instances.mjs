// What the pool provides to test files: clusters to copy, and running instances with default settings.
import fs from 'node:fs';
import { makeEmptyCluster } from '../lib/empty_cluster.mjs';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { holding, SCRAPE, SQS_PATIENCE } from '../lib/internals/named_timers.mjs';

export class Instances {
    /** @type {Promise<string> | undefined} */
    #emptyCluster;
    /** @type {Promise<string> | undefined} */
    #bareCluster;
    /** @type {Promise<string> | undefined} */
    #sqlCluster;
    /** @type {Record<'shared' | 'sqs', import('../lib/instance.mjs').Instance[]>} */
    #idle = { shared: [], sqs: [] };
    /** @type {NodeJS.ProcessEnv | undefined} A shared instance waits for a slow database, where an ordinary one would answer without it. */
    #heldTimers;

    /**
     * Calls `action` with the environment for a test file. A shared instance serves one file at a time,
     * and none after a file that failed, which may have left it damaged.
     * @template {{code: number | null}} T
     * @param {'shared' | 'sqs' | 'own'} kind of the instance that the file asks for
     * @param {(env: NodeJS.ProcessEnv) => Promise<T>} action
     * @returns {Promise<T>}
     */
    async lend(kind, action) {
        const env = { QUEEN_TEST_EMPTY_CLUSTER: await (this.#emptyCluster ??= makeEmptyCluster()) };
        if (kind === 'own') return action(env);
        const settings = { ...env, ...(this.#heldTimers ??= holding(SCRAPE, SQS_PATIENCE)) };
        const instance = this.#idle[kind].pop() ?? await startInstance({ env: kind === 'sqs' ? { ...settings, QUEEN_SQS: 'true' } : settings });
        let outcome;
        try {
            outcome = await action({ ...env, QUEEN_TEST_URL: instance.url, QUEEN_TEST_RUN_DIR: instance.runDir, QUEEN_TEST_LENT: kind });
            return outcome;
        } finally {
            if (outcome?.code === 0) this.#idle[kind].push(instance);
            else await instance.stop();
        }
    }

    /**
     * Where PostgreSQL is not Debian's, there is no bare cluster, and the job runs initdb.
     * @returns {Promise<NodeJS.ProcessEnv>} for a job that starts servers itself
     */
    async lendBareCluster() {
        const postgres = await import('../lib/postgres.mjs').catch(() => undefined);
        if (!postgres?.postgresBin || (process.env.PG_BINDIR ?? postgres.postgresBin) !== postgres.postgresBin) return {};
        return { QUEEN_TEST_BARE_CLUSTER: await (this.#bareCluster ??= postgres.makeBareCluster()), PG_BINDIR: postgres.postgresBin };
    }

    /**
     * SQL tests do not share a server: the open transactions of one would change the buffers that another counts.
     * @returns {Promise<NodeJS.ProcessEnv>} for tests/sql/run.sh
     */
    async lendSqlCluster() {
        return { QUEEN_TEST_SQL_CLUSTER: await (this.#sqlCluster ??= run(`${checkout}/tests/sql/run.sh`, ['--prepare']).then((line) => line.trim())) };
    }

    async close() {
        await Promise.all(Object.values(this.#idle).flat().map((instance) => instance.stop()));
        for (const cluster of [this.#emptyCluster, this.#bareCluster, this.#sqlCluster]) {
            await cluster?.then((directory) => fs.rmSync(directory, { recursive: true }), () => {});
        }
    }
}
