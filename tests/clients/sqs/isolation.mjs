// AWS clients contact Amazon and the instance metadata address by default, so they start only where no packet can leave.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { start } from '../../e2e/ctl/program.mjs';
import { checkout, signal } from '../../lib/instance.mjs';
import { blocksOf } from '../../lib/markdown.mjs';
import { projectWith } from '../node_project.mjs';
import { pythonWith } from '../venv.mjs';

const PROGRAMS = 'tests/clients/sqs/programs';
const ADDRESS = '127.0.0.1:6632';
const FILE_NAME = /^(?:#|\/\/) (\S+\.\w+)\n/;

/* The interfaces that are up, besides loopback. Some kernels put idle tunnel devices into every namespace. */
export function outsideInterfaces() {
    const links = JSON.parse(execFileSync('ip', ['-json', 'link'], { env: { PATH: `${process.env.PATH}:/usr/sbin:/sbin` } }));
    return links.filter(({ flags }) => flags.includes('UP') && !flags.includes('LOOPBACK')).map(({ ifname }) => ifname);
}

/* A test file calls this first. It installs the packages, runs the file again in a namespace, and returns only there. */
export async function isolate() {
    if (process.env.QUEEN_TEST_ISOLATED) return;
    await pythonWith('sqs');
    fs.rmSync(await projectWith(), { recursive: true });
    const { status } = spawnSync(`${checkout}/tests/clients/sqs/isolated.sh`, [process.execPath, ...process.execArgv, ...process.argv.slice(1)],
        { stdio: 'inherit', env: { ...process.env, QUEEN_TEST_ISOLATED: '1' } });
    process.exit(status ?? 1);
}

/* The programs of programs/, with the settings that the manual shows. Only the broker's address is replaced. */
export class Clients {
    #started = [];

    /* url: where the clients find the broker. */
    static async at(url, token) {
        const dir = await projectWith(...fs.readdirSync(`${checkout}/${PROGRAMS}`).map((name) => `${PROGRAMS}/${name}`));
        const blocks = blocksOf('docs/sqs.md').map(({ text }) => text.replaceAll(ADDRESS, url.replace('http://', '')));
        for (const text of blocks.filter((block) => FILE_NAME.test(block))) fs.writeFileSync(`${dir}/${FILE_NAME.exec(text)[1].split('/').at(-1)}`, text);
        const variables = blocks.find((text) => text.startsWith('AWS_')).trimEnd().split('\n').map((line) => line.split('='));
        return new Clients(url, dir, { ...Object.fromEntries(variables), ...(token && { AWS_SESSION_TOKEN: token }) });
    }

    constructor(url, dir, env) {
        Object.assign(this, { url, dir, env });
    }

    /* Like start() of program.mjs, in a process group that kill() ends. It inherits no variable, and has a home of its own. */
    start(command, more = {}) {
        assert.deepEqual(outsideInterfaces(), [], 'an AWS client may start only in a network namespace that has only loopback');
        const env = { ...this.env, HOME: this.dir, PATH: `/usr/bin:${process.env.PATH}`, LANG: 'C.UTF-8', ...more };
        assert.equal(env.AWS_EC2_METADATA_DISABLED, 'true');
        assert.equal(env.AWS_ENDPOINT_URL, this.url);
        assert.ok(env.AWS_ACCESS_KEY_ID && env.AWS_SECRET_ACCESS_KEY && env.AWS_REGION && env.AWS_DEFAULT_REGION);
        const running = start({ instance: this }, ['-C', this.dir, 'setsid', ...command], { program: 'env', env });
        running.output = () => `${command.join(' ')}\n${running.out.slice(-3000)}${running.err.slice(-6000)}`;
        running.kill = () => {
            if (running.code === undefined) signal([running.child.pid, -running.child.pid], 'SIGKILL');
            return running.ended;
        };
        this.#started.push(running);
        return running;
    }

    /* Runs a client to its end, and checks its exit code. */
    async run(command, { code = 0, env } = {}) {
        const running = this.start(command, env);
        assert.equal((await running.ended).code, code, running.output());
        return running;
    }

    async remove() {
        await Promise.all(this.#started.map((running) => running.kill()));
        fs.rmSync(this.dir, { recursive: true });
    }
}
