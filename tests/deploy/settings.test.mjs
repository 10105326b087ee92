// The settings file, and what is said about variables that have no effect.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { after, describe, it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { assertRoundTrip, asUser, isRoot, scratchDirectory } from './lib/setup.mjs';

describe('settings', () => {
    const dir = scratchDirectory();
    after(() => fs.rmSync(dir, { recursive: true }));

    function queenctl(args, text, env = {}) {
        fs.writeFileSync(`${dir}/queen.env`, text);
        return spawnSync(`${checkout}/build/bin/queenctl`, args, { env: { QUEEN_CONFIG: `${dir}/queen.env`, ...env }, encoding: 'utf8' });
    }

    it('the environment overrides the file, whose values are taken literally', () => {
        const text = '# note\n\nQUEEN_PORT=1\n export QUEEN_PORT = "2"\r\nQUEEN_WORKERS=3\nPGPASSWORD=$HOME `id` #\\\'x';
        const shown = queenctl(['exec', 'printenv', 'QUEEN_PORT', 'QUEEN_WORKERS', 'PGPASSWORD'], text, { QUEEN_WORKERS: '5' });
        assert.equal(shown.stdout, '2\n5\n$HOME `id` #\\\'x\n');
    });

    it('a bad line is named by its number and not quoted; a named file must exist', () => {
        for (const line of ['hunter2', '=hunter2', 'QUEEN_PORT hunter2', 'QUEEN_PORT="hunter2', 'QUEEN_PORT="']) {
            const { status, stderr } = queenctl(['config'], `\n${line}\n`);
            assert.equal(status, 1);
            assert.match(stderr, /queen\.env, line 2: /);
            assert.doesNotMatch(stderr, /hunter2/);
        }
        for (const QUEEN_CONFIG of [`${dir}/missing`, dir]) assert.match(queenctl(['config'], '', { QUEEN_CONFIG }).stderr, /cannot read the settings file/);
    });

    it('unknown names and those of Queen MQ get a warning with ours', () => {
        const { status, stderr } = queenctl(['check'], 'QUEEN_WORKRES=2\nRETENTION_INTERVALL=9', { PG_HOST: 'a', PORT: '1', NUM_WORKERS: '2', EDITOR: 'vi', QUEEN_BIND: '127.0.0.1' });
        assert.equal(status, 0);
        assert.deepEqual(stderr.trim().split('\n').sort(), [
            'warning: NUM_WORKERS is ignored: use QUEEN_WORKERS',
            'warning: PG_HOST is ignored: use QUEEN_DATABASE_URL',
            'warning: PORT is ignored: use QUEEN_PORT',
            'warning: QUEEN_WORKRES is not a setting; the nearest name is QUEEN_WORKERS',
            'warning: RETENTION_INTERVALL is not a setting; the nearest name is RETENTION_INTERVAL',
        ]);
    });

    it('a host starts with settings that were removed, and names them', { timeout: 120000 }, async (t) => {
        fs.writeFileSync(`${dir}/removed.env`, 'QUEEN_ACK_FUSION_SHARDS=4\n');
        const env = { QUEEN_CONFIG: `${dir}/removed.env`, QUEEN_ACK_FUSION_HOLD_MS: '3' };
        const instance = await startInstance({ workers: 1, migrated: true, env });
        t.after(() => instance.stop());
        await assertRoundTrip(instance.url, 'removed');
        for (const name of ['SHARDS', 'HOLD_MS']) assert.match(instance.log('worker'), new RegExp(`QUEEN_ACK_FUSION_${name} is not a setting`));
    });

    it('the variables of the example programs are not taken for misspelled settings', () => {
        const { status, stderr } = queenctl(['check'], '', { QUEEN_URL: 'http://127.0.0.1:1', QUEEN_TOKEN: 'a', QUEEN_BIND: '127.0.0.1' });
        assert.equal(status, 0);
        assert.deepEqual(stderr.trim().split('\n').sort(),
            ['QUEEN_TOKEN', 'QUEEN_URL'].map((name) => `warning: ${name} is for client programs; the broker ignores it`));
    });

    it('the database is named without its password', () => {
        assert.equal(queenctl(['check'], 'QUEEN_DATABASE_URL=postgresql://app:hunter2@127.0.0.1:1/mq').stdout, 'database: host=127.0.0.1 port=1 dbname=mq user=app\n');
    });

    it("root takes neither settings nor a directory to purge from the instance's user", { skip: !isRoot }, async () => {
        const { uid, gid } = await asUser('queen');
        const queen = (command, env) => run(`${checkout}/deploy/queen.sh`, [command], { env: { ...process.env, QUEEN_RUN_DIR: `${dir}/run`, ...env } });
        for (const name of ['run', 'other']) fs.mkdirSync(`${dir}/${name}`);
        for (const name of ['run/queen.env', 'owned.env', 'other/queen-instance']) fs.writeFileSync(`${dir}/${name}`, '');
        for (const name of ['run', 'owned.env']) fs.chownSync(`${dir}/${name}`, uid, gid);
        for (const name of ['run/queen.env', 'owned.env']) {
            await assert.rejects(queen('down', { QUEEN_CONFIG: `${dir}/${name}` }), /settings that user queen can change/);
        }
        fs.writeFileSync(`${dir}/run/where`, `${dir}/other`);
        await assert.rejects(queen('purge'), /names a directory of another user/);
        assert.ok(fs.existsSync(`${dir}/other`));
    });

    it('a near miss of QUEEN_DATABASE_URL stops a first start', async () => {
        await assert.rejects(startInstance({ env: { QUEEN_DATABASE_URL: '', QUEEN_DATABSE_URL: 'x' } }), /QUEEN_DATABSE_URL looks like a misspelled/);
        for (const name of ['QUEEN_DATABASE', 'QUEEN_DB_URL', 'QUEN_DATABASE_URI', 'queen_database_url']) {
            assert.equal(queenctl(['check', '--new-cluster'], '', { [name]: 'x' }).status, 1, name);
            assert.equal(queenctl(['check'], '', { [name]: 'x' }).status, 0, name);
        }
    });
});
