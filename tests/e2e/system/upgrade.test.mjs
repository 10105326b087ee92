// Each release writes data. The current build stops it, starts on its run directory and must find all the data.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Instance, run } from '../../lib/instance.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';
import { importRelease, RELEASES, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';
import { assertKept, get, IDS, items, lock, post, queen, SECOND_RELEASE_SETTINGS, SETTINGS, succeeded, useClient, WAIT } from './upgrade_data/client.mjs';
import { DATA_BY_RELEASE, WRITTEN_FIRST } from './upgrade_data/index.mjs';
import { NINTH_RELEASE_UNDRAINED, SECOND_RELEASE_UNDRAINED, UNDRAINED } from './upgrade_data/undrained.mjs';

const url = (database, user = 'queen') => `host=${queen.instance.runDir}/postgres user=${user} dbname=${database}`;

/* Each host takes over work that the other one began. */
async function workTogether(first, second, queue) {
    await first.configure(queue, { retryLimit: 1 });
    await first.push(queue, [...IDS, 't3']);
    const { partitionId, leaseId } = await second.take(queue, [...IDS, 't3'], {}, WAIT);
    const ack = (transactionId, status) => ({ transactionId, partitionId, leaseId, status });
    succeeded(await first.extend(leaseId));
    assertKept((await first.ack(ack('t0', 'completed'))).json, [{ success: true }]);
    succeeded(await first.post('/api/v1/transaction', {
        operations: [{ type: 'ack', ...ack('t1', 'completed') }, { type: 'push', items: items(`${queue}-next`) }],
        requiredLeases: [leaseId],
        kv: [{ op: 'put', ns: 'n', key: queue, value: 1, forever: true }],
    }));
    await (await second.take(`${queue}-next`, IDS, {}, WAIT)).complete();
    assert.equal(succeeded(await second.get(`/api/v1/kv/n/${queue}`)).value, 1);
    assertKept((await first.ack(ack('t2', 'failed'))).json, [{ success: true, dlq: false }]);
    assertKept(await (await second.take(queue, ['t2', 't3'], {}, WAIT)).ack([['t2', 'failed']]), [{ dlq: true }]);
    assert.equal(succeeded(await first.get(`/api/v1/messages/${partitionId}/t3`)).transactionId, 't3');
    succeeded(await first.post(`/api/v1/messages/${partitionId}/t3/dlq`, {}));
    const [newer, older] = succeeded(await first.dlq({ queue })).messages;
    succeeded(await first.post(`/api/v1/dlq/${older.id}/replay`, {}));
    succeeded(await first.post('/api/v1/dlq/replay', { queue }));
    assertKept(succeeded(await second.pop(queue, { wait: true })).messages, [{ data: older.data }, { data: newer.data }]);
    succeeded(await first.post('/api/v1/transaction', { positions: [{ queue, consumerGroup: 'g', offset: 1 }] }));
    await second.take(queue, ['t1'], { consumerGroup: 'g', batch: 1 }, WAIT);

    const held = await lock({ op: 'acquire', name: queue, owner: 'a', ttlSeconds: 600 }, first);
    assert.equal((await lock({ op: 'acquire', name: queue, owner: 'b', ttlSeconds: 600 }, second)).acquired, false);
    const { token } = await lock({ op: 'renew', name: queue, owner: 'a', token: held.token, ttlSeconds: 600 }, second);
    assert.equal((await lock({ op: 'release', name: queue, token }, first)).released, true);
}

/* Runs the current migrate as the hosts' role, and as a role that cannot read their statements. */
async function migrateWhileRunning() {
    const sql = (text) => queen.instance.psql(text);
    const state = () => sql('select (select count(*) from queen.schema_migrations), (select max(applied_at) from queen.schema_functions)');
    const first = await state(), results = [];
    await sql('create role other login; grant usage on schema queen to other; grant select on all tables in schema queen to other');
    for (const user of ['queen', 'other']) results.push({ ...await queenctl(url('queen', user), ['migrate']), changed: await state() !== first });
    return results;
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
        const isFirst = commit === RELEASES[0];
        const settings = isFirst ? SETTINGS : SECOND_RELEASE_SETTINGS;
        const stored = Object.assign({}, ...DATA_BY_RELEASE.slice(0, RELEASES.indexOf(commit) + 1));
        const undrained = isFirst ? UNDRAINED : { ...UNDRAINED, ...SECOND_RELEASE_UNDRAINED, ...(RELEASES.indexOf(commit) >= 8 && NINTH_RELEASE_UNDRAINED) };
        const checks = {};
        const mustStop = !RUNNING_RELEASES.includes(commit);
        let release, refusals;

        before(async () => {
            release = await importRelease(commit);
            useClient(new Queen(await release.startInstance({ workers: 1, env: settings })));
            for (const name of [...WRITTEN_FIRST, ...Object.keys(stored)]) checks[name] ??= await stored[name]?.();
            await post('/api/v1/system/maintenance', { enabled: true });
            for (const [name, write] of Object.entries(undrained)) checks[name] = await write();
            if (mustStop) refusals = await migrateWhileRunning();

            queen.instance = new Instance({ ...queen.instance, env: { ...queen.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
            assert.match(await queen.instance.up(), /already up/);
            await queen.instance.down();
            await queen.instance.up();
            const spoolHolds = (count) => until(async () => (await get('/api/v1/system/maintenance')).bufferedMessages === count, `${count} spooled messages`);
            await spoolHolds(IDS.length * (isFirst ? 1 : 2));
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

        if (mustStop) {
            it('its schema while a host of that release is connected', () => {
                for (const { code, output, changed } of refusals) {
                    assert.match(output, /hosts of a release before [\d.]+ are connected.*Stop them/);
                    assert.deepEqual([code, changed], [1, false]);
                }
            });
            return;
        }

        it('a host of that release working on the new schema', async (t) => {
            const functions = () => queen.instance.psql("select md5(string_agg(prosrc, '' order by oid)) from pg_proc where pronamespace = 'queen'::regnamespace");
            const installed = await functions();
            const env = { ...settings, QUEEN_DATABASE_URL: `host=${queen.instance.runDir}/postgres user=queen dbname=queen` };
            const old = new Queen(await release.startInstance({ workers: 1, env }));
            t.after(() => {
                old.close();
                return old.instance.stop();
            });
            assert.equal(await functions(), installed, 'the old host put its own functions back; run make revision');
            await queen.instance.psql("update queen.schema_functions set checksum = 'old' where name = 'push.sql'");
            assert.match((await queenctl(url('queen'), ['migrate'])).output, /1 function files applied/, 'hosts of both releases let migrate work');
            await workTogether(old, queen, 'old-first');
            await workTogether(queen, old, 'new-first');
            for (const program of ['worker', 'flusher', 'keeper']) assert.doesNotMatch(old.instance.log(program), /does not exist|is not unique/);
        });
    });
}
