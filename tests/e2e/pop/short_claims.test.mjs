// A consumer that asks for a batch and keeps up is served by the short statement, which costs PostgreSQL far less.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { countClaimPaths } from '../../lib/internals/claim_paths.mjs';
import { COUNTING, startCounting } from '../../lib/internals/statement_counts.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';

it('serves the first delivery of a batch without the general statement', async (t) => {
    const server = await startPostgres({ ...COUNTING, 'pg_stat_statements.track': 'all' });
    t.after(() => server.remove());
    await startCounting(server);
    const queen = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } }));
    t.after(() => {
        queen.close();
        return queen.instance.stop();
    });
    const queue = unique();
    const cycle = async (parameters) => {
        const ids = [unique(), unique()];
        for (const id of ids) await queen.push(queue, [id]);
        await (await queen.take(queue, ids, { partitions: 1, ...parameters }, { waitMs: 20000 })).complete();
    };
    assert.ok((await countClaimPaths(server, () => cycle({ batch: 100 }))).general > 0, 'the first pop searches, and that is counted');
    for (const parameters of [{ batch: 100 }, { autopilot: true }]) {
        await until(async () => {
            const { short, general } = await countClaimPaths(server, () => cycle(parameters));
            return short === 1 && general === 0;
        }, `a short claim with ${JSON.stringify(parameters)}`);
    }
});
