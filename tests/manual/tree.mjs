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
    // The release's own test of the Node guide needs a compiler API that TypeScript has dropped.
    ['tests/clients/packages.test.mjs', 'const imports = ', `
        const [example] = blocks('released/app/clients/node/README.md', 'js');
        await runFirstJob(t, process.execPath, project + '/readme.mjs', example.replace('http://127.0.0.1:6632', context.instance.url));
        const imports = `],
    // Types are checked for the versions of Node and Python that run the programs.
    ['tests/clients/installed.mjs', "'es2022'", "'esnext'"],
    ['tests/clients/installed.mjs', "'node16'", "'nodenext', '--types', 'node'"],
    ['tests/clients/packages.test.mjs', "'--python-version', '3.10', ", ''],
    // Whether the default pause has ended by this pop depends on the time, so no entry could admit the difference.
    ['tests/e2e/docs/statements.test.mjs', 'await c.queen.take(queue, [next], { batch: 1 });',
        'await c.queen.take(queue, [next], { batch: 1 }, PATIENT);'],
    // Today's requirements have one Django.
    ['tests/clients/library_django.test.mjs', "import { django5, django6 } from './django_versions.mjs';", `
        import { pythonWith } from './venv.mjs';
        const django5 = () => undefined, django6 = async () => ({ python: await pythonWith('django'), packages: '' });`],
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
