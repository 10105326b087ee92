// Builds dist/ with tsc and Rollup: CommonJS for `require`, and type declarations, because
// TypeScript ignores JSDoc in node_modules.
//
// npm runs it with --optional before it packs or installs this folder. `import` needs no dist/,
// so an install also works from a read-only folder, or offline.
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/** npx fetches these, unless the project's tests have installed them. */
const TOOLS = ['typescript@5.9.3', 'rollup@3.30.0', 'rollup-plugin-dts@6.2.3'];
const INSTALLED_TOOLS = '../../../tests/node_modules';

/**
 * Programs and their generated declarations import types from `queen-jobs/dist/NAME`.
 * For each NAME that a release has used, these are the modules that now have its types.
 */
const TYPE_PATHS = {
    acks: ['worker/acks'],
    attempt: ['execution/attempt', 'types'],
    broker: ['http/broker'],
    database: ['client/database', 'types'],
    definitions: ['client/definitions', 'http/broker'],
    endpoint: ['execution/endpoint'],
    errors: ['errors'],
    fake: ['index'],
    fake_broker: ['testing/fake_broker'],
    fake_run: ['testing/fake_run'],
    groups: ['client/groups'],
    headers: ['client/headers'],
    heartbeat: ['worker/heartbeat'],
    index: ['index'],
    input: ['client/input', 'client/items', 'types'],
    jobs: ['jobs', 'types'],
    json: ['http/json'],
    leases: ['worker/leases'],
    process_wide: ['execution/process_wide'],
    queues: ['client/queues', 'http/broker'],
    receipts: ['client/receipts'],
    reports: ['worker/reports'],
    schema: ['tasks/schema'],
    shared_adds: ['http/shared_adds'],
    source: ['worker/source'],
    stray_errors: ['execution/stray_errors'],
    suspects: ['worker/suspects'],
    task: ['tasks/task', 'types'],
    task_handlers: ['tasks/task_handlers'],
    task_options: ['tasks/task_options'],
    tracing: ['tasks/tracing'],
    transport: ['http/transport'],
    waiting: ['worker/waiting'],
    work_options: ['worker/work_options'],
    worker: ['worker/worker'],
};

/** For each NAME, the single types that have moved to another module, or have a new name. */
const MOVED_TYPES = {
    demand: {
        'Reservation as Ask': 'worker/local_queue',
        'LocalQueue as Demand': 'worker/local_queue',
        Source: 'worker/source',
    },
    errors: { 'JobPostponed as Postponed': 'errors' },
    fake_broker: { WAITING: 'testing/fake_store' },
    input: { pathOf: 'http/paths', queryOf: 'http/paths' },
    shared_adds: { Add: 'http/lane' },
    starts: { 'BlockedLoop as Starts': 'worker/blocked_loop' },
    turns: {
        Line: 'worker/local_queue',
        'LocalQueue as Turns': 'worker/local_queue',
        'Job as Waiter': 'worker/local_queue',
        Source: 'worker/source',
    },
    worker: { Finished: 'worker/ack_batches', Message: 'worker/acks', Slot: 'worker/slot' },
};

/**
 * @param {string} folder
 * @param {string} ending
 * @returns {string[]}
 */
function filesBelow(folder, ending) {
    return fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
        if (['dist', 'node_modules'].includes(entry.name)) return [];
        const file = `${folder}/${entry.name}`;
        if (entry.isDirectory()) return filesBelow(file, ending);
        return file.endsWith(ending) ? [file] : [];
    });
}

/**
 * @param {'tsc' | 'rollup'} tool
 * @param {string[]} args Parts of a shell command.
 */
function run(tool, args) {
    const packages = TOOLS.map((name) => `--package=${name}`).join(' ');
    const program = fs.existsSync(`${INSTALLED_TOOLS}/rollup-plugin-dts`)
        ? `"${INSTALLED_TOOLS}/.bin/${tool}"`
        : `npx --yes --fetch-retries=0 --fetch-timeout=60000 ${packages} ${tool}`;
    execSync([program, ...args].join(' '), { stdio: 'inherit' });
}

/** @param {string} stage */
function buildCommonJs(stage) {
    run('rollup', [
        'index.mjs --silent --format cjs --esModule',
        `--file "${stage}/dist/index.js"`,
    ]);
}

/**
 * tsc writes declarations for ES modules, and Rollup turns them into ones that CommonJS can import.
 * @param {string} stage
 */
function buildDeclarations(stage) {
    run('tsc', [
        'index.mjs --allowJs --noCheck --strict --declaration --emitDeclarationOnly',
        '--target es2022 --lib es2022,webworker --module node16',
        `--outDir "${stage}/esm"`,
    ]);
    const entries = filesBelow(`${stage}/esm`, '.d.mts').map((file) => {
        const name = path.relative(`${stage}/esm`, file).slice(0, -'.d.mts'.length);
        return `--input "${name}=${file}"`;
    });
    run('rollup', [
        ...entries,
        '--silent --plugin dts --preserveModules',
        `--dir "${stage}/dist/types"`,
    ]);
}

/** @param {string} stage */
function writeTypePaths(stage) {
    for (const [name, modules] of Object.entries(TYPE_PATHS)) {
        const lines = modules.map((module) => `export * from './types/${module}.js';\n`);
        fs.writeFileSync(`${stage}/dist/${name}.d.ts`, lines.join(''));
    }
    for (const [name, types] of Object.entries(MOVED_TYPES)) {
        for (const [type, module] of Object.entries(types)) {
            const line = `export type { ${type} } from './types/${module}.js';\n`;
            fs.appendFileSync(`${stage}/dist/${name}.d.ts`, line);
        }
    }
    // `import` and `require` share their declarations, so that a Task of one fits the other.
    fs.writeFileSync(`${stage}/dist/index.d.mts`, "export * from './index.js';\n");
}

/** Returns the text of dist/package.json, which also records what dist/ was built from. */
function manifestOfSources() {
    const hash = createHash('sha256');
    for (const file of filesBelow('.', '.mjs')) hash.update(file).update(fs.readFileSync(file));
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

    const stage = fs.mkdtempSync(`${os.tmpdir()}/queen-jobs-`);
    try {
        buildCommonJs(stage);
        buildDeclarations(stage);
        writeTypePaths(stage);
        if (isBuilt(manifest)) return; // Another install was faster.
        fs.cpSync(`${stage}/dist`, 'dist', { recursive: true });
        fs.writeFileSync('dist/package.json', manifest);
    } finally {
        fs.rmSync(stage, { recursive: true });
    }
}

try {
    build();
} catch (error) {
    if (!process.argv.includes('--optional')) throw error;
    console.warn(
        `queen-jobs gets no types and no CommonJS; the tarball of make packages has both. ${error}`,
    );
}
