// migrate beside the newest release that must stop. upgrade.test.mjs has the refusal of each release on its own schema.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { checkout, Instance, run } from '../../lib/instance.mjs';
import { Queen } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';
import { importRelease, RELEASES, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';

const [RELEASE, SUCCESSOR] = RELEASES.slice(-RUNNING_RELEASES.length - 1);
const REFUSAL = /hosts of a release before [\d.]+ are connected.*Nothing was changed.*stop Queen and start it again/;

describe(`a host of ${RELEASE} beside one of ${SUCCESSOR}`, { skip: skipUnlessBuilt(RELEASE, 'the test of a refused upgrade') }, () => {
    let old, previous;
    const url = (user = 'queen') => `host=${previous.runDir}/postgres user=${user} dbname=queen`;
    const start = async (commit, env) => (await importRelease(commit)).startInstance({ workers: 1, env: { QUEEN_BUILD_DIR: '', ...env } });
    const functions = () => previous.psql('select count(*), max(applied_at) from queen.schema_functions');

    before(async () => {
        previous = await start(SUCCESSOR);
        old = new Queen(await start(RELEASE, { QUEEN_DATABASE_URL: url() }));
    }, { timeout: 600000 });

    after(async () => {
        old?.close();
        await old?.instance.stop();
        await previous?.stop();
    });

    it('refuses its own reload, and keeps serving', async () => {
        const installed = await functions();
        const env = { ...old.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR };
        await assert.rejects(run(`${checkout}/deploy/queen.sh`, ['reload'], { env }), REFUSAL);
        assert.equal(await functions(), installed);
        await old.push('kept', ['a']);
    });

    it('is upgraded by a stop and a start', async () => {
        const installed = await functions();
        old.instance = new Instance({ ...old.instance, env: { ...old.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
        await old.instance.down();
        await old.instance.up();
        assert.notEqual(await functions(), installed);
        await old.take('kept', ['a']);
    });

    it('leaves hosts of which migrate only warns, if it cannot read their statements', async () => {
        await previous.psql(`create role other login; grant all on schema queen to other; grant all on all tables in schema queen to other;
            grant all on all functions in schema queen to other;
            insert into queen.schema_functions (name, checksum) values ('gone.sql', '')`);
        const { code, output } = await queenctl(url('other'), ['migrate']);
        assert.equal(code, 0, output);
        assert.match(output, /role other cannot tell the release of a connected host/);
    });

    it('does not keep other hosts from starting if it starts after the migration', async (t) => {
        const installed = await functions(), late = await start(RELEASE, { QUEEN_DATABASE_URL: url() });
        t.after(() => late.stop());
        assert.equal((await queenctl(url(), ['migrate'])).code, 0);
        assert.equal(await functions(), installed);
    });
});
