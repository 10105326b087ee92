// Starts the drivers of this folder for each form of the library.
import fs from 'node:fs';
import { after } from 'node:test';
import { start } from '../../e2e/ctl/program.mjs';
import { unique, until } from '../../lib/queen.mjs';
import { nodeProject, pythonProject } from '../installed.mjs';
import { pythonWith } from '../venv.mjs';

class Form {
    constructor(context, name, project, command, env) {
        Object.assign(this, { context, name, project, command, env });
    }

    #start(t, args, env) {
        const { url, runDir } = this.context.instance;
        const driver = start(this.context, ['-C', this.project, ...this.command, ...args],
            { program: 'env', env: { QUEEN_URL: url, DATABASE_URL: `postgresql://queen@/queen?host=${runDir}/postgres`, ...this.env, ...env } });
        t.after(() => driver.child.kill('SIGKILL'));
        driver.until = (check, what = check) => until(check, () => `${what}\n${driver.out.slice(-2000)}${driver.err.slice(-2000)}`, 60000);
        driver.says = (text) => driver.until(() => (driver.out + driver.err).includes(text), text);
        driver.starts = () => driver.out.match(/(?<=^start ).*/gm) ?? [];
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

const node = await nodeProject('tests/clients/libraries/driver.mjs'), python = await pythonProject('tests/clients/libraries/driver.py');
const pythonCommand = [await pythonWith('flask'), 'driver.py'];

export function useForms(context) {
    after(() => [node, python].forEach((project) => fs.rmSync(project, { recursive: true })));
    return [
        new Form(context, 'Node', node, [process.execPath, 'driver.mjs']),
        new Form(context, 'Python', python, pythonCommand),
        new Form(context, 'async Python', python, pythonCommand, { ASYNC: '1' }),
    ];
}
