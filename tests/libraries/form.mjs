// A form of the library is a package with plain or async handlers. Tests reach it through a driver, such as driver.mjs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after } from 'node:test';
import { scratchWith } from '../clients/installed.mjs';
import { start } from '../e2e/ctl/program.mjs';
import { checkout } from '../lib/instance.mjs';
import { unique, until } from '../lib/queen.mjs';
import { COVERAGE_ENV, killDriver } from './coverage.mjs';

// It only ends a test that hangs. On a busy machine, a worker with tracers can take a minute to load.
const PATIENCE_MS = 300_000;
const OPEN_STATES = ['held', 'scheduled', 'ready', 'running', 'retrying'];

export class Form {
    constructor(context, name, project, command, env) {
        Object.assign(this, { context, name, project, command, env });
    }

    #start(t, args, env) {
        const { url, runDir } = this.context.instance;
        const driver = start(this.context, ['-C', this.project, ...this.command, ...args],
            { program: 'env', env: { QUEEN_URL: url, DATABASE_URL: `postgresql://queen@/queen?host=${runDir}/postgres`, ...COVERAGE_ENV, ...this.env, ...env } });
        t.after(() => killDriver(driver));
        driver.until = (check, what = check) => until(check, () => `${what}\n${driver.out.slice(-2000)}${driver.err.slice(-2000)}`, PATIENCE_MS);
        driver.says = (text) => driver.until(() => (driver.out + driver.err).includes(text), text);
        driver.starts = () => driver.out.match(/(?<=^start ).*/gm) ?? [];
        driver.becomesHealthy = (wanted) => driver.until(() => driver.out.match(/(?<=^healthy ).*/gm)?.at(-1) === `${wanted}`, `healthy ${wanted}`);
        return driver;
    }

    worker(t, queues, options = {}, env = {}) {
        return this.#start(t, [JSON.stringify([queues, options])], env);
    }

    /* Its call(method, args, options) resolves to the library's answer. */
    client(t, env) {
        const driver = this.#start(t, [], env);
        let calls = 0;
        driver.call = async (method, args, options) => {
            const index = calls++;
            driver.child.stdin.write(`${JSON.stringify([method, args, options])}\n`);
            const { value, error } = JSON.parse(await driver.until(() => driver.out.match(/^\{.*\n/gm)?.[index], method));
            if (error !== undefined) throw new Error(error);
            return value;
        };
        return driver;
    }

    /* Lets the job with the payload "hold" return. */
    release(id) {
        fs.writeFileSync(`${this.project}/${id}`, '');
    }

    async queue(options) {
        const queue = unique();
        await this.context.queen.configure(queue, { profile: 'jobs', retryDelay: 0, ...options });
        return queue;
    }
}

/* It uses the package's source, so it needs no registry. The flag saves optimising fetch's parser at each start. */
export function useNodeForm(context) {
    const project = scratchWith('tests/libraries/driver.mjs');
    fs.mkdirSync(`${project}/node_modules`);
    fs.symlinkSync(`${checkout}/app/clients/node`, `${project}/node_modules/queen-jobs`);
    after(() => fs.rmSync(project, { recursive: true }));
    return new Form(context, 'Node', project, [process.execPath, '--liftoff-only', 'driver.mjs']);
}

export const startedIds = (worker) => worker.starts().map((line) => line.split(' ')[0]);

export async function stop(worker) {
    worker.child.kill();
    await worker.until(() => worker.code !== undefined, 'the worker exits');
    assert.equal(worker.code, 0, worker.err);
}

/* Adds and reads jobs without the library. A payload names what the driver's handler does. */
export function jobsOf(context) {
    const get = async (queue, id, query = '') => (await context.queen.get(`/api/v1/jobs/${queue}/${id}${query}`)).json;
    async function poll(queue, id) {
        const job = await get(queue, id, '?wait=true');
        return !OPEN_STATES.includes(job.state) && job;
    }
    return {
        async add(queue, payloads, fields) {
            const { json } = await context.queen.post('/api/v1/push', { items: payloads.map((payload) => ({ queue, payload, ...fields })) });
            return json.map((result) => result.transaction_id);
        },
        get,
        ended: (queue, id) => until(() => poll(queue, id), `the job ${id} ends`, PATIENCE_MS),
        outcomes: async (queue, id) => (await get(queue, id)).history.map(({ outcome }) => outcome),
        counts: async (queue) => (await context.queen.get(`/api/v1/jobs/${queue}?limit=0`)).json.counts,
    };
}
