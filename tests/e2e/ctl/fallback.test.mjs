// When queenctl uses QUEEN_URL and QUEEN_TOKEN. The cases need the default port, so they run in a network namespace.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import path from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { checkout, run } from '../../lib/instance.mjs';

const program = path.resolve(checkout, process.env.QUEEN_BUILD_DIR ?? 'build', 'bin/queenctl');
const isolated = `${checkout}/tests/clients/sqs/isolated.sh`;
const APP = 'http://127.0.0.1:7000';

async function checkCases() {
    let reached;
    const serve = (name, port) => once(http.createServer((request, response) => {
        reached = `${name} ${request.headers.authorization?.split(' ')[1] ?? 'without a token'}`;
        response.end('{"queues":[]}');
    }).listen(port, '127.0.0.1').unref(), 'listening');
    async function reaches(expected, env, ...args) {
        reached = 'nothing';
        const said = await new Promise((resolve) => {
            execFile(program, ['queues', ...args], { env: { QUEEN_URL: APP, QUEEN_TOKEN: 'shared\n', ...env } }, (error, out, err) => resolve(err));
        });
        assert.equal(reached, expected, JSON.stringify([env, args, said]));
        return said;
    }

    await serve('app', 7000);
    assert.match(await reaches('app shared'), /using QUEEN_URL/);
    assert.doesNotMatch(await reaches('app shared', { QUEEN_URL: APP.replace('//', '//ada:secret@') }), /secret/);
    await reaches('app without a token', { QUEENCTL_URL: APP });
    await reaches('app without a token', {}, '--url', APP);
    await reaches('nothing', {}, '--token', 'own');
    for (const env of [{ QUEENCTL_TOKEN: 'own' }, { QUEEN_PORT: '7001' }, { QUEEN_RUN_DIR: '/stopped' }]) await reaches('nothing', env);

    await serve('local', 6632);
    assert.match(await reaches('local without a token'), /not QUEEN_URL/);
    await reaches('local without a token', { QUEEN_URL: '' });
    for (const QUEEN_URL of ['http://127.0.0.1:6632', 'http://localhost:6632/']) {
        assert.equal(await reaches('local shared', { QUEEN_URL }, '--json'), '');
        await reaches('local own', { QUEEN_URL, QUEENCTL_TOKEN: 'own' });
    }
}

if (process.argv[2] === 'isolated') {
    await checkCases();
} else {
    const skip = await run(isolated, ['true']).then(() => false, () => 'needs root or user namespaces');
    test('QUEEN_URL takes no command away from this host\'s broker', { skip }, () => run(isolated, [process.execPath, fileURLToPath(import.meta.url), 'isolated']));
}
