// Compiles the sources into dist/: CommonJS for require, and declarations, because TypeScript ignores JSDoc in node_modules.
// npm runs it with --optional before it packs or installs this folder. `import` needs no dist/, so that install works read-only or offline.
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

const TESTS_TSC = '../../../tests/node_modules/typescript/bin/tsc';
const TSC = fs.existsSync(TESTS_TSC)
    ? `node ${TESTS_TSC}`
    : 'npx --yes --fetch-retries=0 --fetch-timeout=60000 --package=typescript@5.9.3 tsc';
const FLAGS =
    '--allowJs --noCheck --strict --declaration --esModuleInterop --target es2022 --lib es2022,webworker --module commonjs';

const sources = fs
    .readdirSync('.', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.mjs'))
    .map((name) => [name, fs.readFileSync(name, 'utf8')]);
const manifest = JSON.stringify({
    type: 'commonjs',
    sources: createHash('sha256').update(JSON.stringify(sources)).digest('hex'),
});
const isCurrent = () =>
    fs.existsSync('dist/package.json') && fs.readFileSync('dist/package.json', 'utf8') === manifest;

function build() {
    fs.rmSync('dist', { recursive: true, force: true });
    fs.accessSync('.', fs.constants.W_OK);
    const stage = fs.mkdtempSync(`${os.tmpdir()}/queen-jobs-`);
    try {
        for (const [name] of sources)
            fs.mkdirSync(path.dirname(`${stage}/${name}`), { recursive: true });
        // tsc never makes CommonJS of a file named .mjs.
        for (const [name, text] of sources)
            fs.writeFileSync(
                `${stage}/${name.replace('.mjs', '.js')}`,
                text.replaceAll(".mjs'", ".js'"),
            );
        execSync(`${TSC} ${FLAGS} --outDir "${stage}/dist" "${stage}/index.js"`, {
            stdio: 'inherit',
        });
        if (isCurrent()) return; // Another install was faster.
        fs.cpSync(`${stage}/dist`, 'dist', { recursive: true });
        fs.writeFileSync('dist/package.json', manifest);
    } finally {
        fs.rmSync(stage, { recursive: true });
    }
}

try {
    if (!isCurrent()) build();
} catch (error) {
    if (!process.argv.includes('--optional')) throw error;
    console.warn(
        `queen-jobs gets no types and no CommonJS; the tarball of make packages has both. ${error}`,
    );
}
