// Queen MQ's Rust library against a private instance. The scenarios are the cargo tests in rust/.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { bearer, SECRET, sign } from '../lib/tokens.mjs';

const project = path.join(checkout, 'tests/clients/rust');
const manifest = fs.readFileSync(path.join(project, 'Cargo.toml'), 'utf8');
const routes = fs.readFileSync(path.join(project, 'routes.txt'), 'utf8').split('\n').filter((line) => /^[A-Z]/.test(line)).sort();
const cargo = (...args) => run('cargo', args, { cwd: project });
const distinct = (list) => [...new Set(list)].sort();

/* Why the scenarios cannot be built here, or null. */
async function missingToolchain() {
    const needed = /^rust-version = "(.+)"/m.exec(manifest)[1];
    const found = /^cargo ([\d.]+)/.exec(await cargo('--version').catch(() => ''))?.[1];
    if (found?.localeCompare(needed, 'en', { numeric: true }) >= 0) return null;
    return `the Rust library needs cargo ${needed} or later with rustfmt, and PATH has ${found ?? 'none'}; install them with rustup`;
}

/* Resolves to the program with the scenarios, their names, and the folder with the library's source. */
async function build() {
    const output = await cargo('test', '--no-run', '--locked', '--message-format=json-render-diagnostics',
        '--target-dir', path.join(checkout, 'build/clients/rust'));
    const artifacts = output.trim().split('\n').map((line) => JSON.parse(line));
    const artifact = (name) => artifacts.find((a) => a.target?.name === name);
    const program = artifact('scenarios').executable;
    const scenarios = (await run(program, ['--list', '--format=terse'])).match(/^\S+(?=: test$)/gm);
    return { program, scenarios, library: path.dirname(artifact('queen_mq').target.src_path) };
}

/* The URL paths in the library's code, without its comments and unit tests. A parameter becomes `*`. */
function pathsIn(folder) {
    return fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
        const file = path.join(folder, entry.name);
        if (entry.isDirectory()) return pathsIn(file);
        const code = fs.readFileSync(file, 'utf8').split(/^#\[cfg\(test\)\]\nmod /m)[0].replace(/^\s*\/\/.*/gm, '');
        return [...code.matchAll(/"(\/[a-z][^"?]*)/g)].map((match) => match[1].replace(/\{\w*\}/g, '*'));
    });
}

function describeScenarios({ program, scenarios, library }, token) {
    // With a token and a key, answers have their optional fields, such as producerSub.
    const c = useQueen({ env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });

    it('the scenarios are formatted', () => cargo('fmt', '--check'));

    it('routes.txt has every path in the source of the library', () => {
        assert.deepEqual(distinct(routes.map((route) => route.split(' ')[1])), distinct(pathsIn(library)));
    });

    for (const name of scenarios) {
        it(name.replace('::', ': ').replaceAll('_', ' '), async () => {
            const env = { QUEEN_TEST_URL: c.instance.url, QUEEN_TEST_TOKEN: token };
            assert.match(await run(program, ['--exact', name], { env, timeout: 120000 }), / 1 passed;/);
        });
    }

    it('the broker has answered every route of routes.txt with a success', async () => {
        let uncalled;
        await until(async () => {
            const { text } = await c.queen.request('GET', '/metrics/prometheus', bearer(token));
            const counted = text.matchAll(/^queen_http_route_requests_total\{method="(\w+)",route="([^"]+)",.*status="2\d\d"\} [1-9]/gm);
            const answered = [...counted].map(([, method, route]) => `${method} ${route}`);
            uncalled = routes.filter((route) => !answered.includes(route));
            return uncalled.length === 0;
        }, () => `calls of ${uncalled.join(', ')}`);
    });

    it('the broker has ignored no input, except queue options that have no effect', () => {
        const warnings = c.instance.log('worker').split('\n').filter((line) => line.includes('input ignored or adjusted'));
        assert.notEqual(warnings.length, 0);
        const aboutOutcomes = /warning="(only the dead letters were deleted|the new start time moves no cursor|the acked message is still open)/;
        assert.deepEqual(warnings.filter((line) => !/warning="option \w+ .*has no effect/.test(line) && !aboutOutcomes.test(line)), []);
    });
}

const missing = await missingToolchain();
if (missing) {
    it('Rust library', { skip: process.env.QUEEN_TEST_RELEASES_REQUIRED !== '1' && missing }, () => assert.fail(missing));
} else {
    const [built, token] = await Promise.all([build(), sign({ sub: 'rust-scenarios', role: 'admin' })]);
    describe('Rust library', () => describeScenarios(built, token));
}
