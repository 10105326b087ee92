// Scratch projects outside the checkout, with a package of `make packages` installed. The caller removes them.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { projectWith } from './node_project.mjs';
import { pythonWith } from './venv.mjs';

let built;

/* Resolves to the paths of the tarball and the wheel. Test files run in parallel. */
export function packages() {
    built ??= run('flock', ['build/packages.lock', 'make', '-s', 'packages'], { cwd: checkout, env: { ...process.env, MAKEFLAGS: '' } })
        .then((out) => [/\S+\.tgz$/m, /\S+\.whl$/m].map((name) => path.join(checkout, name.exec(out)[0])));
    return built;
}

export function scratchWith(...files) {
    const project = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-application-'));
    for (const file of files) fs.copyFileSync(path.join(checkout, file), path.join(project, path.basename(file)));
    fs.writeFileSync(`${project}/package.json`, '{}');
    return project;
}

export const npmInstall = (cwd, ...args) => run('npm', ['install', '--offline', '--no-audit', '--no-fund', ...args], { cwd });

/* It also has what the guide and the Express example import. */
export async function nodeProject(...files) {
    const [tarball] = await packages(), pinned = await projectWith(), project = scratchWith(...files);
    fs.rmdirSync(pinned);
    await npmInstall(project, tarball);
    for (const name of ['express', 'pg', 'postgres', 'zod', '@types']) fs.symlinkSync(path.join(pinned, '../node_modules', name), `${project}/node_modules/${name}`);
    return project;
}

/* For the Python of pythonWith('flask'), which has aiohttp. */
export async function pythonProject(...files) {
    const [, wheel] = await packages(), python = await pythonWith('flask'), project = scratchWith(...files);
    await run(python, ['-m', 'pip', 'install', '--quiet', '--no-index', '--no-deps', '--target', project, wheel]);
    return project;
}

export const checkNodeTypes = (cwd, file) => run(path.join(checkout, 'tests/node_modules/.bin/tsc'),
    ['--noEmit', '--strict', '--allowJs', '--checkJs', '--skipLibCheck', '--ignoreConfig', '--types', 'node', '--target', 'esnext', '--lib', 'esnext', '--module', 'nodenext', file], { cwd });
