// The directory in which the latest release's tests of its manual run: its pages, examples and tests, with today's product.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { extractRelease, RELEASES } from '../lib/release.mjs';

/** These are copied, because a test may write to them. */
const PRODUCT = ['Makefile', 'app', 'deploy', 'nginx', 'sql'];
/** These are linked. Today's packages may need a newer Python, and newer libraries, than the release's tests would install. */
const SHARED = ['build', 'tests/node_modules', 'tests/clients/node', 'tests/clients/requirements', 'tests/clients/venv.mjs'];

/**
 * Changes to how the release's tests are set up. None may change what a test expects; that needs an entry in admitted.mjs.
 * @type {[file: string, text: string, replacement: string][]}
 */
const EDITS = [
    // The packages' guides lie beside their code, which is today's.
    ['tests/clients/packages.test.mjs', "'app/clients/python/README.md'", "'released/app/clients/python/README.md'"],
];

/** @param {string} tree an empty directory */
export async function prepareTree(tree) {
    fs.chmodSync(tree, 0o755); // root starts the servers as another user
    await extractRelease(RELEASES.at(-1), tree);
    fs.mkdirSync(path.join(tree, 'released'));
    await run('mv', [...PRODUCT, 'released'], { cwd: tree });
    await run('cp', ['--archive', ...PRODUCT, tree], { cwd: checkout }); // with the times, so that make finds the build up to date
    for (const name of SHARED) {
        fs.rmSync(path.join(tree, name), { recursive: true, force: true });
        fs.symlinkSync(path.join(checkout, name), path.join(tree, name));
    }
    // Only today's helper knows how to start today's broker.
    const helper = JSON.stringify(import.meta.resolve('../lib/instance.mjs'));
    fs.writeFileSync(path.join(tree, 'tests/lib/instance.mjs'), `
        import { startInstance as start } from ${helper};
        export * from ${helper};
        export const checkout = ${JSON.stringify(tree)};
        export const startInstance = (options) => start({ ...options, defaultPause: true });`);
    for (const [name, text, replacement] of EDITS) {
        const file = path.join(tree, name), source = fs.readFileSync(file, 'utf8');
        assert.ok(source.includes(text), `the release's ${name} lacks ${text}; update tests/manual/tree.mjs`);
        fs.writeFileSync(file, source.replaceAll(text, () => replacement));
    }
}
