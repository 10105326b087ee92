// The private cluster with a PostgreSQL that is not in Debian's directory, which a mount namespace hides.
// Each test goes on from the state that the one before has left.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { postgresBin } from '../lib/postgres.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { scratchDirectory } from './lib/setup.mjs';

const canMount = await run('unshare', ['--mount', 'true']).then(() => true, () => false);

describe('PostgreSQL on PATH', { skip: !canMount && 'mounts need root' }, () => {
    const dir = scratchDirectory(), runDir = `${dir}/run`, links = `${dir}/links`, other = `${dir}/other/99/bin`;
    const bin = postgresBin.replace(/^\/usr(?=\/lib\/postgresql\/)/, dir), SYSTEM_PATH = '/usr/bin:/bin';
    let url;

    /* debian: the directory that takes the place of Debian's. */
    const hidden = (command, path, debian = `${dir}/empty`) => run('unshare', ['--mount', 'sh', '-ec',
        'mount --bind /usr/lib/postgresql "$0/lib/postgresql"; mount --bind "$1" /usr/lib/postgresql; shift; exec "$@"', dir, debian, ...command],
    { env: { PATH: [...path, SYSTEM_PATH].join(':'), QUEEN_RUN_DIR: runDir, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
    const cluster = (command, path = [], debian = undefined) => hidden([`${checkout}/deploy/private-postgres.sh`, command, runDir], path, debian);
    const queen = (...args) => hidden([`${checkout}/deploy/queen.sh`, ...args], []);

    async function assertRestarts(path, debian) {
        await cluster('stop');
        assert.equal((await cluster('start', path, debian)).trim(), url);
        assert.equal((await cluster('status', path, debian)).trim(), url);
    }

    before(async () => {
        for (const name of [`${dir}/lib/postgresql`, `${dir}/empty`, links, other]) fs.mkdirSync(name, { recursive: true });
        fs.symlinkSync('/usr/share', `${dir}/share`);
        for (const name of ['postgres', 'initdb']) fs.symlinkSync(`${bin}/${name}`, `${links}/${name}`);
        for (const name of ['postgres', 'initdb', 'psql', 'pg_isready']) {
            fs.writeFileSync(`${other}/${name}`, '#!/bin/sh\necho "postgres (PostgreSQL) 99.1"\n', { mode: 0o755 });
        }
        url = (await cluster('start', [links])).trim();
        assert.equal((await queenctl(url, ['migrate'])).code, 0);
    });
    after(async () => {
        await cluster('stop');
        fs.rmSync(dir, { recursive: true });
    });

    it('starts again through links to the programs', () => assertRestarts([links]));

    it("starts again with systemd's PATH", () => assertRestarts([]));

    it("passes over another version, in Debian's directory and on PATH", () => assertRestarts([other, bin], `${dir}/other`));

    it("backs up and restores with cron's PATH, also from a base backup", async () => {
        await run(`${postgresBin}/pg_basebackup`, ['-d', url, '--checkpoint=fast', '--no-sync', '-D', `${dir}/base`]);
        assert.match(await queen('backup', `${dir}/queen.dump`), /backed up/);
        await cluster('stop');
        assert.match(await queen('restore', `${dir}/base`), /restored: /);
    });

    it('names the version and the remedy when the programs are gone', async () => {
        await cluster('stop');
        fs.writeFileSync(`${runDir}/postgres/programs`, `${dir}/gone\n`);
        await assert.rejects(cluster('start', [other]), /made by PostgreSQL (\d+), .*install postgresql-\1, or put .* on PATH/);
    });
});
