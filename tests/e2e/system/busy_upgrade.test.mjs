// The migration from the last release needs several tables at once, and running calls take them in any order.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { run } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { until } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';
import { buildRelease, skipWithout } from '../../lib/release.mjs';

const RELEASE = '6ce9280';

describe(`a busy database of ${RELEASE}`, { skip: skipWithout(RELEASE, 'the test of a busy upgrade') }, () => {
    let server;
    const url = (user, database) => databaseUrl([server], { user, database });

    before(async () => {
        const tree = await buildRelease(RELEASE);
        server = await startPostgres();
        await server.psql('create role owner login; create role reader login in role pg_read_all_data');
        await server.psql('create database released owner owner');
        await run(`${tree}/build/bin/queenctl`, ['migrate'], { env: { QUEEN_DATABASE_URL: url('owner', 'released') } });
    }, { timeout: 600000 });

    after(() => server?.remove());

    /* A session that reads one table and then another, in one transaction after the other, whatever fails. */
    function caller(t, role, [first, second]) {
        const session = spawn('psql', ['-Xq', '-d', url(role, `by_${role}`)], { stdio: ['pipe', 'ignore', 'ignore'] });
        t.after(() => session.kill());
        session.stdin.on('error', () => {});
        session.stdin.end(`begin; select from queen.${first}; select pg_sleep(0.1); select from queen.${second}; commit;\n`.repeat(2000));
    }

    async function assertMigrates(t, role, orders) {
        const sessions = (columns) => server.psql(`select ${columns} from pg_stat_activity where datname = 'by_${role}' and backend_type = 'client backend'`);
        await server.psql(`create database by_${role} template released owner owner`);
        for (const order of orders) caller(t, role, order);
        await until(async () => await sessions('count(*)') === String(orders.length), 'the callers');
        let result, waits;
        queenctl(url('owner', `by_${role}`), ['migrate']).then((ended) => (result = ended));
        await until(async () => (waits = await sessions('pid, application_name, pg_blocking_pids(pid)'), result), () => `the migration, with these sessions and their blockers:\n${waits}`);
        assert.equal(result.code, 0, result.output);
    }

    it('is migrated although the calls take its tables in opposite orders', (t) =>
        assertMigrates(t, 'owner', [['log_groups', 'queues'], ['log_walks', 'queues'], ['queues', 'log_groups'], ['queues', 'log_walks']]));

    it('is migrated by a role that may not cancel the calls', (t) =>
        assertMigrates(t, 'reader', [['log_groups', 'queues'], ['log_walks', 'queues']]));
});
