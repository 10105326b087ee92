// An instance that has required tokens serves without them only once JWT_ENABLED=false says so, and its nginx knows.
// listening.test.mjs has the cases beyond loopback. The tests run in order.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { after, before, it } from 'node:test';
import { signal, startInstance } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';
import { curl, scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory(), file = `${dir}/queen.env`;
const KEY = `JWT_SECRET=${'x'.repeat(32)}\n`, OFF = 'JWT_ENABLED=false\n';
const LOST_KEY = /has required tokens, and now has no key.*JWT_SECRET.*JWT_ENABLED=false/;
let instance;

/** @param {string} settings */
const configure = (settings) => fs.writeFileSync(file, settings);
/** @param {string} host */
const statusFor = async (host) => (await curl(`${instance.url}/api/v1/resources/queues`, '-H', `Host: ${host}`)).status;

/** Kills the pool, whose successor must refuse these settings. Then lets it start with the key.
 * @param {string} settings @param {RegExp} reason */
async function assertPoolRefuses(settings, reason) {
    const since = instance.log('worker').length, logged = () => instance.log('worker').slice(since);
    configure(settings);
    signal([Number(fs.readFileSync(`${instance.runDir}/pid/worker.pid`, 'utf8'))], 'SIGKILL');
    await until(() => /workers serving|pool: cannot start/.test(logged()), logged);
    assert.match(logged(), reason);
    assert.doesNotMatch(logged(), /workers serving/);
    configure(KEY);
    await until(() => /workers serving/.test(logged()), logged);
    await until(async () => (await statusFor('page.example')) === 401, 'the new workers ask for a token');
}

before(async () => {
    configure(KEY);
    instance = await startInstance({ workers: 1, migrated: true, env: { QUEEN_CONFIG: file } });
});
after(async () => {
    await instance?.stop();
    fs.rmSync(dir, { recursive: true });
});

it('the pool does not start without the key', () => assertPoolRefuses('', LOST_KEY));

it('the pool does not start with JWT_ENABLED=false behind an nginx that serves every name', () => assertPoolRefuses(OFF, /running nginx still serves every host name/));

it("a worker under spawn-fcgi does not start without the key, behind a team's own nginx either", () => {
    configure('QUEEN_NGINX=false\n');
    const worker = ['20', 'spawn-fcgi', '-n', '-s', `${dir}/worker.sock`, '--', `${instance.runDir}/bin/queen-worker`];
    const { status, stderr } = spawnSync('timeout', worker, { env: { ...instance.env, PATH: `${process.env.PATH}:/usr/sbin` }, encoding: 'utf8' });
    assert.match(stderr, LOST_KEY);
    assert.equal(status, 1);
});

it('a reload without the key changes nothing', async () => {
    configure('');
    await assert.rejects(instance.queenctl('reload'), new RegExp(`${LOST_KEY.source}[^]*not reloaded`));
    assert.equal(await statusFor('localhost'), 401);
});

it('a reload with JWT_ENABLED=false changes nginx before the workers, and the line can go afterwards', async () => {
    configure(OFF);
    assert.match(await instance.queenctl('reload'), /nginx: new configuration[^]*workers: 1[^]*reloaded/);
    await until(async () => (await statusFor('page.example')) === 403, 'nginx checks the name');
    await until(async () => (await statusFor('localhost')) === 200, 'the workers ask for no token');
    configure('');
    assert.match(await instance.queenctl('reload'), /reloaded/);
});

it('a restart needs JWT_ENABLED=false too', async () => {
    configure(KEY);
    await instance.queenctl('reload');
    await instance.down();
    configure('');
    await assert.rejects(instance.up(), LOST_KEY);
    configure(OFF);
    await instance.up();
    assert.deepEqual([await statusFor('localhost'), await statusFor('page.example')], [200, 403]);
});
