// Each release writes data. The current build stops it, starts on its run directory and must find all the data.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { checkout, Instance, run } from '../../lib/instance.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';
import { importRelease, RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';
import { get, IDS, post, queen, SECOND_RELEASE_SETTINGS, SETTINGS, useClient } from './upgrade_data/client.mjs';
import { DATA_BY_RELEASE, WRITTEN_FIRST } from './upgrade_data/index.mjs';
import { NINTH_RELEASE_UNDRAINED, SECOND_RELEASE_UNDRAINED, TENTH_RELEASE_UNDRAINED, UNDRAINED } from './upgrade_data/undrained.mjs';

const FIRST_RELOADED = RELEASES.indexOf('9f7c862c'); // 1.0.0
const FIRST_WITH_REVISION = RELEASES.indexOf('04748819'); // 2.0.0

const url = (database) => `host=${queen.instance.runDir}/postgres user=queen dbname=${database}`;

async function migrateWhileRunning(env) {
    const state = () => queen.instance.psql(`select (select count(*) from queen.schema_migrations),
        (select md5(string_agg(prosrc, '' order by oid)) from pg_proc where pronamespace = 'queen'::regnamespace)`);
    const first = await state();
    return { ...await queenctl(url('queen'), ['migrate'], env), changed: await state() !== first };
}

const functionsOf = async (database) => (await run('psql', ['-AtX', '-d', url(database), '-c', `
    select oid::regprocedure::text, md5(pg_get_functiondef(oid)) from pg_proc where pronamespace = 'queen'::regnamespace order by 1`])).split('\n');

async function functionsOfNewDatabase() {
    await queen.instance.psql('create database fresh');
    assert.equal((await queenctl(url('fresh'), ['migrate'])).code, 0);
    return functionsOf('fresh');
}

let newFunctions; // the same for every release

for (const commit of RELEASES) {
    describe(`an upgrade from ${commit} keeps`, { skip: skipUnlessBuilt(commit, 'the upgrade test') }, () => {
        const isFirst = commit === RELEASES[0], statesRevision = RELEASES.indexOf(commit) >= FIRST_WITH_REVISION;
        const settings = isFirst ? SETTINGS : SECOND_RELEASE_SETTINGS;
        const stored = Object.assign({}, ...DATA_BY_RELEASE.slice(0, RELEASES.indexOf(commit) + 1));
        const from = (index, data) => RELEASES.indexOf(commit) >= index && data;
        const undrained = { ...UNDRAINED, ...from(1, SECOND_RELEASE_UNDRAINED), ...from(8, NINTH_RELEASE_UNDRAINED), ...from(9, TENTH_RELEASE_UNDRAINED) };
        const checks = {};
        let release, migration;

        before(async () => {
            release = await importRelease(commit);
            useClient(new Queen(await release.startInstance({ workers: 1, env: settings })));
            for (const name of [...WRITTEN_FIRST, ...Object.keys(stored)]) checks[name] ??= await stored[name]?.();
            await post('/api/v1/system/maintenance', { enabled: true });
            for (const [name, write] of Object.entries(undrained)) checks[name] = await write();
            migration = await migrateWhileRunning({ QUEEN_ENCRYPTION_KEY: SECOND_RELEASE_SETTINGS.QUEEN_ENCRYPTION_KEY });

            queen.instance = new Instance({ ...queen.instance, env: { ...queen.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
            assert.match(await queen.instance.up(), /already up/);
            if (RELEASES.indexOf(commit) >= FIRST_RELOADED) {
                const output = await run(`${checkout}/deploy/queen.sh`, ['reload'], { env: queen.instance.env });
                assert.match(output, /^restarting[^]*^Queen is up/m); // for the schema, or for the shared memory's layout
            } else {
                await queen.instance.down();
                await queen.instance.up();
            }
            const spoolHolds = (count) => until(async () => (await get('/api/v1/system/maintenance')).bufferedMessages === count, `${count} spooled messages`);
            await spoolHolds(IDS.length * (isFirst ? 1 : 2) + ('the spooled job of a task' in undrained ? 1 : 0));
            assert.equal(await queen.instance.psql('select count(*) from queen.outbox'), isFirst ? '0' : '1');
            await post('/api/v1/system/maintenance', { enabled: false });
            await spoolHolds(0);
        }, { timeout: 600000 });

        after(async () => {
            queen?.close();
            await queen?.instance.stop();
        });

        for (const name of Object.keys({ ...stored, ...undrained })) it(name, () => checks[name]());

        it('no function that a new database lacks', async () => {
            assert.deepEqual(await functionsOf('queen'), await (newFunctions ??= functionsOfNewDatabase()));
        });

        it("its cluster under the keeper's disk limits", async () => {
            await until(async () => await queen.instance.psql("select current_setting('queen.storage_full', true)") === 'off', 'headroom.conf applies');
        });

        it('its schema while a host of that release is connected', () => {
            assert.match(migration.output, /too old for the new schema. Nothing was changed. Stop Queen/);
            assert.match(migration.output, statesRevision ? /Connected: \S+ from a local socket/ : /a release before 2.0.0 from a local socket/);
            assert.deepEqual([migration.code, migration.changed], [1, false]);
        });

        it('a host of that release from starting on the new schema', async () => {
            const started = release.startInstance({ workers: 1, env: { ...settings, QUEEN_DATABASE_URL: url('queen') } });
            await assert.rejects(started.then((instance) => instance.stop()), statesRevision ? /this host is too old for the database/ : /Queen 2.0.0 or later is required: upgrade this host/);
            assert.deepEqual(await functionsOf('queen'), await (newFunctions ??= functionsOfNewDatabase()));
        });
    });
}
