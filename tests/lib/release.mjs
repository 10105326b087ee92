// A released version of the broker, built from this repository's history and cached under build/.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { unchangedSince } from './history.mjs';
import { checkout, run } from './instance.mjs';
import { SOAK } from './soak.mjs';

/* Oldest first. */
export const RELEASES = ['14fe627', 'f596b3d', '6ce9280', '3588317c', '535af11d', 'b02cbabf', '0d308695', '6036d3ea', '0395f1c3', '9f7c862c', 'ab1ad7e3', '4f6fa2b3',
    '04748819'];

function hasNewMigration() {
    const released = unchangedSince(checkout, RELEASES.at(-1));
    return fs.readdirSync(path.join(checkout, 'sql/migrations')).some((name) => name.endsWith('.sql') && !released.has(`sql/migrations/${name}`));
}

function releasesOfShortForm() {
    return [...(hasNewMigration() ? [RELEASES[0]] : []), RELEASES.at(-1)];
}

/* Those that tests may build. */
export const BUILT_RELEASES = process.env.QUEEN_TEST_SHORT && !SOAK ? releasesOfShortForm() : RELEASES;

/* The test files that build an old release, which needs the git history. */
export const USES_HISTORY = /(upgrade|upgrade_seeding|upgrade_retries|upgrade_unreleased|differential)\.test\.mjs$|\/(upgrade_data|differential)\//;

const git = (...args) => spawnSync('git', ['-C', checkout, ...args], { encoding: 'utf8' });

export const hasCommit = (commit) => git('cat-file', '-e', `${commit}^{commit}`).status === 0;

/* For a test's `skip`: why the release is not available, or false. With QUEEN_TEST_RELEASES_REQUIRED=1 it throws instead.
 * The reason is also appended to the file QUEEN_TEST_SKIPPED, which ends the output of make test-all. */
export function skipWithout(commit, what) {
    const found = git('cat-file', '-e', `${commit}^{commit}`);
    if (found.status === 0) return false;
    let cause = `git cannot read it: ${found.error?.message ?? found.stderr.trim()}`;
    if (!fs.existsSync(path.join(checkout, '.git'))) cause = 'this is not a git clone';
    else if (git('rev-parse', '--is-shallow-repository').stdout?.trim() === 'true') cause = 'this clone is shallow; run git fetch --unshallow';
    const reason = `${what} needs commit ${commit}, but ${cause}`;
    if (process.env.QUEEN_TEST_RELEASES_REQUIRED === '1') throw new Error(reason);
    if (process.env.QUEEN_TEST_SKIPPED) fs.appendFileSync(process.env.QUEEN_TEST_SKIPPED, `skipped: ${reason}\n`);
    return reason;
}

/* As skipWithout(), for a test that builds the release. */
export const skipUnlessBuilt = (commit, what) => (BUILT_RELEASES.includes(commit) ? skipWithout(commit, what) : `SHORT=1 does not build ${commit}`);

export const instanceModule = (tree) => ['tests/lib/instance.mjs', 'tests/e2e/lib/instance.mjs'].map((file) => path.join(tree, file)).find(fs.existsSync);

/* A release's own freePort() chooses ephemeral ports, which a test that runs beside it can take. */
function useCurrentPorts(tree) {
    const file = instanceModule(tree);
    fs.copyFileSync(new URL('ports.mjs', import.meta.url), path.join(path.dirname(file), 'ports.mjs'));
    fs.writeFileSync(file, fs.readFileSync(file, 'utf8')
        .replace(/^export (async )?function freePort\(\) \{[^]*?^\}/m, "import { freePort } from './ports.mjs';\nexport { freePort };"));
}

export async function extractRelease(commit, directory) {
    const archive = path.join(directory, 'source.tar');
    await run('git', ['-C', checkout, 'archive', '-o', archive, commit]);
    await run('tar', ['-xf', archive, '-C', directory]);
    useCurrentPorts(directory);
}

/* Resolves to the release's own instance.mjs, which starts its build. */
export async function importRelease(commit) {
    return import(instanceModule(await buildRelease(commit)));
}

/* Resolves to the directory of the built source tree. Tests build it quickly, and a benchmark passes '-O2'. */
export async function buildRelease(commit, optimisation = '') {
    const tree = path.join(checkout, 'build', `release-${commit}${optimisation}`);
    if (fs.existsSync(tree)) return tree;
    fs.mkdirSync(path.dirname(tree), { recursive: true });
    const partial = fs.mkdtempSync(`${tree}.`);
    try {
        await extractRelease(commit, partial);
        const [standard] = /-std=c\d+/.exec(fs.readFileSync(path.join(partial, 'Makefile'), 'utf8'));
        // No dependency files: the checkout's Makefile includes every one below build/.
        await run('make', ['-C', partial, `-j${os.cpus().length}`, 'all', 'BUILD=build', `ALL_CFLAGS=${standard} -pthread ${optimisation}`],
            { env: { ...process.env, MAKEFLAGS: '' } });
        // Its test library imports npm packages. The link is relative, so the checkout can move.
        fs.symlinkSync('../../../tests/node_modules', path.join(partial, 'tests/node_modules'));
        fs.renameSync(partial, tree);
    } finally {
        fs.rmSync(partial, { recursive: true, force: true });
    }
    return tree;
}
