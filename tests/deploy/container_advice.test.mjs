// Warnings and errors give advice that can be followed in a container. No image is needed.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { after, it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { isRoot, scratchDirectory } from './lib/setup.mjs';

const dir = scratchDirectory();
const IN_CONTAINER = { QUEEN_IN_CONTAINER: 'true' };
const CURE = /uid 10001, .*chown -R 10001 /;
const NAMELESS_USER = { uid: 54321, gid: 54321 };

after(() => fs.rmSync(dir, { recursive: true }));

/** @param {string} command @param {NodeJS.ProcessEnv} env */
async function outputOf(command, env) {
    const { output } = await queenctl(`host=${dir}`, [command], { QUEEN_RUN_DIR: dir, ...env });
    return output;
}

/** Returns the error of a private cluster that cannot start. @param {string} runDir */
function clusterError(runDir) {
    const env = { PATH: process.env.PATH, ...IN_CONTAINER };
    const options = { env, cwd: '/', encoding: 'utf8', ...NAMELESS_USER };
    const result = spawnSync(`${checkout}/deploy/private-postgres.sh`, ['start', runDir], options);
    assert.equal(result.status, 1, result.stderr);
    return result.stderr;
}

for (const command of ['check', 'doctor']) {
    it(`${command} advises a container to publish its port on loopback`, async () => {
        const open = { QUEEN_BIND: '0.0.0.0', QUEEN_PORT: '7000' };
        const output = await outputOf(command, { ...open, ...IN_CONTAINER });
        assert.match(output, /-p 127\.0\.0\.1:7000:7000/);
        assert.doesNotMatch(output, /QUEEN_BIND=127|QUEEN_IN_CONTAINER/);
        assert.match(await outputOf(command, open), /QUEEN_BIND=127\.0\.0\.1/);
    });

    it(`${command} warns of a container that listens on its own loopback`, async () => {
        const tokens = { JWT_ENABLED: 'true', JWT_SECRET: 'x'.repeat(32) };
        for (const env of [{ QUEEN_BIND: '127.0.0.1' }, { QUEEN_BIND: '::1', ...tokens }]) {
            const output = await outputOf(command, { ...env, ...IN_CONTAINER });
            assert.match(output, /warning: .*own loopback/);
            assert.doesNotMatch(await outputOf(command, env), /own loopback/);
        }
    });
}

it('check names the cure for a directory that cannot be written', async () => {
    for (const name of ['QUEEN_RUN_DIR', 'FILE_BUFFER_DIR', 'QUEEN_LOG_OUTPUT']) {
        const env = { [name]: '/proc/volume/queen' };
        assert.match(await outputOf('check', { ...env, ...IN_CONTAINER }), CURE);
        assert.doesNotMatch(await outputOf('check', env), CURE);
    }
});

it("the scripts name the cure for another user's directory", { skip: !isRoot }, () => {
    const volume = fs.mkdtempSync(`${dir}/volume`);
    for (const [mode, reason] of [
        [0o700, /may not look into/],
        [0o755, /must be able to write/],
        [0o777, /needs a user with a name/],
    ]) {
        fs.chmodSync(volume, mode);
        const error = clusterError(volume);
        assert.match(error, reason);
        assert.match(error, CURE);
    }
    fs.chownSync(`${volume}/queen-instance`, 1000, 1000);
    assert.match(clusterError(volume), /belongs to user .*uid 10001/);
});
