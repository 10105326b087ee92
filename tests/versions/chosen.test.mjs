// QUEEN_TEST_POSTGRES reaches each kind of server that the tests start.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { startPostgres } from '../lib/postgres.mjs';

const MAJOR = "select current_setting('server_version_num')::int / 10000";
const chosen = process.env.QUEEN_TEST_POSTGRES;
const skip = !chosen && 'no version was chosen';

it('the private cluster of an instance', { skip }, async (t) => {
    const instance = await startInstance({ workers: 1 });
    t.after(() => instance.stop());
    assert.equal(await instance.psql(MAJOR), chosen);
});

it("a server of the test's own", { skip }, async (t) => {
    const server = await startPostgres();
    t.after(() => server.remove());
    assert.equal(await server.psql(MAJOR), chosen);
});

it('the cluster of the SQL tests', { skip }, async (t) => {
    const directory = (await run(`${checkout}/tests/sql/run.sh`, ['--prepare'])).trim();
    t.after(() => fs.rmSync(directory, { recursive: true }));
    assert.equal(fs.readFileSync(`${directory}/data/PG_VERSION`, 'utf8').trim(), chosen);
});
