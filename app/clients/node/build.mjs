// Builds dist/ with tsc: type declarations, because TypeScript ignores JSDoc in node_modules, and
// CommonJS for Jest, whose `require` cannot load an ES module as Node's can.
//
// npm runs it with --optional before it packs or installs this folder. Node needs no dist/,
// so an install also works from a read-only folder, or offline.
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/** npx fetches it, unless the project's tests have installed it. */
const COMPILER = 'typescript@7.1.2';
const INSTALLED_COMPILER = '../../../tests/node_modules/.bin/tsc';

const SOURCES = fs.globSync(['*.mjs', '*/*.mjs']).sort();

/**
 * tsc takes a .mjs file for an ES module, so it compiles copies whose names end in .js.
 * @param {string} stage
 */
function compile(stage) {
    const copies = `${stage}/sources`;
    for (const file of SOURCES) {
        const copy = `${copies}/${file.replace(/\.mjs$/, '.js')}`;
        fs.mkdirSync(path.dirname(copy), { recursive: true });
        fs.writeFileSync(copy, fs.readFileSync(file, 'utf8').replaceAll(".mjs'", ".js'"));
    }
    fs.writeFileSync(`${copies}/package.json`, '{ "type": "commonjs" }');

    const tsc = fs.existsSync(INSTALLED_COMPILER)
        ? `"${INSTALLED_COMPILER}"`
        : `npx --yes --fetch-retries=0 --fetch-timeout=60000 --package=${COMPILER} tsc`;
    const options = '--ignoreConfig --allowJs --noCheck --declaration --module node20';
    execSync(`${tsc} "${copies}/index.js" ${options} --target esnext --outDir "${stage}/dist"`, {
        stdio: 'inherit',
    });
    // `import` and `require` share their declarations, so that a Task of one fits the other.
    fs.writeFileSync(`${stage}/dist/index.d.mts`, "export * from './index.js';\n");
}

/** Returns the text of dist/package.json, which also records what dist/ was built from. */
function manifestOfSources() {
    const hash = createHash('sha256');
    for (const file of SOURCES) hash.update(file).update(fs.readFileSync(file));
    return JSON.stringify({ type: 'commonjs', sources: hash.digest('hex') });
}

/** @param {string} manifest */
function isBuilt(manifest) {
    if (!fs.existsSync('dist/package.json')) return false;
    return fs.readFileSync('dist/package.json', 'utf8') === manifest;
}

function build() {
    const manifest = manifestOfSources();
    if (isBuilt(manifest)) return;
    fs.rmSync('dist', { recursive: true, force: true });
    fs.accessSync('.', fs.constants.W_OK);

    using stage = fs.mkdtempDisposableSync(`${os.tmpdir()}/queen-jobs-`);
    compile(stage.path);
    if (isBuilt(manifest)) return; // Another install was faster.
    fs.cpSync(`${stage.path}/dist`, 'dist', { recursive: true });
    fs.writeFileSync('dist/package.json', manifest);
}

try {
    build();
} catch (error) {
    if (!process.argv.includes('--optional')) throw error;
    console.warn(
        `queen-jobs gets no types and no CommonJS; the tarball of make packages has both. ${error}`,
    );
}
