// Scratch projects with the pinned npm packages of a folder, which are cached under build/clients.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';

/* Resolves to a new directory with the packages and with copies of the checkout's files. The caller removes it. */
export async function projectOf(folder, ...files) {
    const source = path.join(checkout, folder);
    const digest = createHash('sha256').update(fs.readFileSync(`${source}/package-lock.json`)).digest('hex').slice(0, 12);
    const cache = path.join(checkout, 'build/clients', `node-${digest}`);
    fs.mkdirSync(cache, { recursive: true });
    // Test files run in parallel.
    await run('flock', [`${cache}.lock`, 'sh', '-ec',
        '[ -e installed ] || { cp "$1"/package*.json .; npm ci --ignore-scripts --no-audit --no-fund --loglevel=error; touch installed; }',
        'sh', source], { cwd: cache });
    const project = fs.mkdtempSync(`${cache}/project-`);
    for (const file of files) fs.copyFileSync(path.join(checkout, file), path.join(project, path.basename(file)));
    return project;
}

export const projectWith = (...files) => projectOf('tests/clients/node', ...files);

/* Runs a program of those packages. */
export const runTool = (project, tool, args) => run(path.join(project, '../node_modules/.bin', tool), args, { cwd: project });

export const checkTypes = (project, file) => run(path.join(checkout, 'tests/node_modules/.bin/tsc'),
    ['--noEmit', '--strict', '--allowJs', '--checkJs', '--skipLibCheck', '--ignoreConfig', '--types', 'node', '--module', 'nodenext', file], { cwd: project });
