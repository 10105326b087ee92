// A mounted directory of the host's first user: each error names the cure, and the cure works.
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { freePort, run } from '../lib/instance.mjs';
import { Container, makeVolumes, mountImage } from './container.mjs';

const CURE = /default user, uid 10001, .*chown -R 10001 /;
const env = { QUEEN_BIND: '127.0.0.1', QUEEN_PORT: await freePort() };
const standalone = await mountImage('localhost/queen-standalone');
const plain = await mountImage();
const volumes = await makeVolumes(0);

after(() => Promise.all([standalone.remove(), plain.remove(), volumes.remove()]));

/** Starts a container, and stops it once it has logged that text.
 * @param {object} image @param {number} uid @param {RegExp} pattern */
async function assertLogs(image, uid, pattern) {
    const container = new Container(image, { uid, gid: 0, volumes, env });
    try {
        await container.logged(pattern);
        if (pattern === CURE) assert.equal(await container.ended, 1);
    } finally {
        await container.stop('SIGTERM');
    }
}

for (const mode of ['700', '755']) {
    it(`an empty directory of uid 1000 with mode ${mode}`, async () => {
        await run('chown', ['-R', '1000:1000', volumes.data]);
        await run('chmod', [mode, volumes.data]);
        for (const uid of [10001, 0]) {
            await assertLogs(plain, uid, CURE);
            await assertLogs(standalone, uid, CURE);
        }
    });
}

it('the standalone image with --user 1000, and then without it', async () => {
    await assertLogs(standalone, 1000, CURE);
    await assertLogs(standalone, 10001, CURE);
});

it('a chown that leaves out the content', async () => {
    await run('chown', ['10001', volumes.data]);
    await assertLogs(standalone, 10001, CURE);
    await run('chown', ['10001', `${volumes.data}/spool`]);
    await assertLogs(standalone, 10001, CURE);
});

it('starts after the cure', async () => {
    await run('chown', ['-R', '10001', volumes.data]);
    await assertLogs(standalone, 10001, /Queen is up/);
});
