// Containers of the image that build.sh made, with their own process ids, a read-only root and 64 MiB of /dev/shm.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { scratchDirectory } from '../deploy/lib/setup.mjs';
import { checkout, run } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';

const buildah = async (...args) => (await run('buildah', args)).trim();

/* Resolves to {name, root, config, remove()}. */
export async function mountImage(tag = 'localhost/queen') {
    const name = await buildah('from', '--pull-never', tag);
    const { config } = JSON.parse(await buildah('inspect', name)).Docker;
    return { name, root: await buildah('mount', name), config, remove: () => buildah('rm', name) };
}

/* Volumes that outlive a container, as those of a pod do. tmp and data are root's, and hold lost+found. */
export async function makeVolumes(gid) {
    const dir = scratchDirectory(), [tmp, data, shm] = ['tmp', 'data', 'shm'].map((name) => `${dir}/${name}`);
    for (const volume of [tmp, data]) {
        fs.mkdirSync(volume);
        fs.mkdirSync(`${volume}/lost+found`, { mode: 0o700 });
        fs.chownSync(volume, 0, gid);
        fs.chmodSync(volume, 0o2775);
    }
    fs.mkdirSync(shm);
    await run('mount', ['-t', 'tmpfs', '-o', 'size=64m,noexec', 'shm', shm]);
    return {
        tmp, data, shm,
        async remove() {
            await run('umount', [shm]);
            fs.rmSync(dir, { recursive: true });
        },
    };
}

/* A child process whose output is collected. ended resolves to its exit code. */
export class Watched {
    stdout = '';
    stderr = '';

    constructor(program, args, options) {
        this.child = spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
        for (const stream of ['stdout', 'stderr']) this.child[stream].on('data', (text) => { this[stream] += text; });
        this.ended = once(this.child, 'close').then(([code]) => code);
    }

    logged(pattern) {
        return until(() => pattern.test(this.stdout), () => `${pattern} in:\n${this.stdout}${this.stderr}`, 90000);
    }
}

const variablesOf = (image, env) => [...image.config.Env, ...Object.entries(env).map(([name, value]) => `${name}=${value}`)];

/* The command line that runs what follows it as process 1 of a new container. */
export function launcher(image, { uid, gid, volumes, env }) {
    return ['unshare', '--pid', '--fork', '--mount', '--kill-child', `${checkout}/tests/container/enter.sh`, image.root,
        uid, gid, volumes.tmp, volumes.data, volumes.shm, 'env', '-i', ...variablesOf(image, env)].map(String);
}

export class Container extends Watched {
    constructor(image, options, command = image.config.Cmd) {
        const [program, ...args] = launcher(image, options);
        super(program, [...args, ...command]);
        Object.assign(this, { uid: options.uid, gid: options.gid, variables: variablesOf(image, options.env) });
    }

    /* The host's id of process 1. */
    async pid() {
        return Number(await run('pgrep', ['-P', String(this.child.pid)]));
    }

    /* The command line that runs what follows it in this container. */
    async entry() {
        return ['nsenter', '--target', await this.pid(), '--mount', '--pid', '--root', '--wd', '--setuid', this.uid, '--setgid', this.gid,
            'env', '-i', ...this.variables].map(String);
    }

    /* As `kubectl exec` or a probe. Rejects unless the command succeeds. */
    async exec(...command) {
        const [program, ...args] = await this.entry();
        return run(program, [...args, ...command.map(String)]);
    }

    /* Signals process 1 if it still runs, and resolves to its exit code. */
    async stop(signal) {
        if (this.child.exitCode === null && this.child.signalCode === null) process.kill(await this.pid(), signal);
        return this.ended;
    }
}
