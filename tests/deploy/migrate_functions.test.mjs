// queenctl migrate sends the function files together, because hosts wait for its locks meanwhile.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { run } from '../lib/instance.mjs';
import { startPgRelay } from '../lib/pg_relay.mjs';
import { databaseUrl, startPostgres } from '../lib/postgres.mjs';
import { queenctl } from '../lib/queenctl.mjs';
import { buildRelease, skipUnlessBuilt } from '../lib/release.mjs';

const RELEASE = '535af11d'; // its upgrade locks every table
const STEP_ROUND_TRIPS = 25; // without those of its migrations, which take two each
const OUTDATE_ALL = "update queen.function_files set checksum = 'old'";
let server;

before(async () => {
    server = await startPostgres();
    assert.equal((await queenctl(databaseUrl([server]), ['migrate'])).code, 0);
});
after(() => server?.remove());

/* Resolves to the round trips of the longest transaction, and to what migrate has applied. */
async function migrateCounting(database) {
    const relay = await startPgRelay({ host: '127.0.0.1', port: server.port });
    const { code, output } = await queenctl(databaseUrl([relay], { database }), ['migrate']).finally(() => relay.close());
    assert.equal(code, 0, output);
    const [migrations, files] = output.match(/(\d+) migrations and (\d+) function files/).slice(1).map(Number);
    return { roundTrips: relay.mostRoundTrips, migrations, files };
}

it('replaces all functions in as many round trips as one', async () => {
    await server.psql(`${OUTDATE_ALL} where name = 'push.sql'`);
    const one = await migrateCounting('postgres');
    await server.psql(OUTDATE_ALL);
    const all = await migrateCounting('postgres');
    assert.deepEqual([one.files, all.files > 600, all.roundTrips], [1, true, one.roundTrips]);
    assert.ok(all.roundTrips > 2 && all.roundTrips <= STEP_ROUND_TRIPS, `${all.roundTrips} round trips`);
});

it(`holds the tables of ${RELEASE} for few round trips`, { skip: skipUnlessBuilt(RELEASE, 'the count of round trips') }, async (t) => {
    await server.psql('create database released');
    await run(`${await buildRelease(RELEASE)}/build/bin/queenctl`, ['migrate'], { env: { QUEEN_DATABASE_URL: databaseUrl([server], { database: 'released' }) } });
    const { roundTrips, migrations, files } = await migrateCounting('released');
    t.diagnostic(`${roundTrips} round trips for ${migrations} migrations and ${files} files`);
    assert.ok(files > 100 && roundTrips <= STEP_ROUND_TRIPS + 2 * migrations, `${roundTrips} round trips`);
});

for (const [cause, statement, text] of [
    ['an error', "raise 'no room' using detail = 'none at all'", 'no room.*none at all'],
    ['a wrong definition', "raise invalid_function_definition using message = 'wrong'", 'wrong'],
    ['a cancel', 'perform pg_cancel_backend(pg_backend_pid()), pg_sleep(60)', 'canceling statement'],
]) {
    it(`names the file that fails by ${cause}, and changes nothing`, async (t) => {
        await server.psql(`${OUTDATE_ALL}; create function fail() returns event_trigger language plpgsql as $$ begin
                if exists (select from pg_event_trigger_ddl_commands() where starts_with(object_identity, 'queen.push_unique(')) then ${statement}; end if;
            end $$; create event trigger fail on ddl_command_end execute function fail()`);
        t.after(() => server.psql('drop function fail cascade'));
        const { code, output } = await queenctl(databaseUrl([server]), ['migrate']);
        assert.match(output, new RegExp(`functions: .*push_unique\\.sql: .*${text}`, 's'));
        assert.deepEqual([code, await server.psql('select distinct checksum from queen.function_files')], [1, 'old']);
    });
}

it('tries again if a file is refused a lock', async () => {
    await server.psql(`${OUTDATE_ALL}; create sequence public.tries; create function refuse() returns event_trigger language plpgsql as $$ begin
            if nextval('public.tries') = 1 then raise lock_not_available; end if;
        end $$; create event trigger refuse on ddl_command_end when tag in ('CREATE TRIGGER') execute function refuse()`);
    const { code, output } = await queenctl(databaseUrl([server]), ['migrate']);
    assert.match(output, /the migration waits/);
    assert.deepEqual([code, await server.psql("select count(*) from queen.function_files where checksum = 'old'")], [0, '0']);
});
