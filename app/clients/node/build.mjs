// Compiles the sources into dist/: CommonJS for require, and declarations, because TypeScript ignores JSDoc in node_modules.
// npm runs it with --optional before it packs or installs this folder. `import` needs no dist/, so that install works read-only or offline.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';

const TESTS_TSC = '../../../tests/node_modules/typescript/bin/tsc';
const TSC = fs.existsSync(TESTS_TSC) ? [TESTS_TSC]
    : [String(process.env.npm_execpath), 'exec', '--yes', '--fetch-retries=0', '--fetch-timeout=60000', '--package=typescript@5.9.3', '--', 'tsc'];
const FLAGS = ['--allowJs', '--noCheck', '--strict', '--declaration', '--esModuleInterop', '--target', 'es2022', '--module', 'commonjs'];

const sources = fs.readdirSync('.').filter((name) => name.endsWith('.mjs')).map((name) => [name, fs.readFileSync(name, 'utf8')]);
const manifest = JSON.stringify({ type: 'commonjs', sources: createHash('sha256').update(JSON.stringify(sources)).digest('hex') });
const isCurrent = () => fs.existsSync('dist/package.json') && fs.readFileSync('dist/package.json', 'utf8') === manifest;

function build() {
    fs.rmSync('dist', { recursive: true, force: true });
    const stage = fs.mkdtempSync('dist-');
    try {
        // tsc never makes CommonJS of a file named .mjs.
        for (const [name, text] of sources) fs.writeFileSync(`${stage}/${name.replace('.mjs', '.js')}`, text.replaceAll(".mjs'", ".js'"));
        execFileSync(process.execPath, [...TSC, ...FLAGS, '--outDir', `${stage}/dist`, `${stage}/index.js`], { stdio: 'inherit' });
        fs.writeFileSync(`${stage}/dist/package.json`, manifest);
        if (!isCurrent()) fs.renameSync(`${stage}/dist`, 'dist'); // Another install may have been faster.
    } finally {
        fs.rmSync(stage, { recursive: true });
    }
}

try {
    if (!isCurrent()) build();
} catch (error) {
    if (!process.argv.includes('--optional')) throw error;
    console.warn(`queen-jobs gets no types and no CommonJS; the tarball of make packages has both. ${error}`);
}
