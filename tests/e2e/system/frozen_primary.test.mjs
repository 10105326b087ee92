// A primary that stops answering is given up when another server accepts writes, and only then.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { sleep } from '../../lib/wait.mjs';

describe('a silent primary', () => {
    let primary, standby, instance, queen;
    before(async () => {
        primary = await startPostgres();
        standby = await primary.addStandby();
        // The standby comes first, so migrate must skip it. No statement timeout can rescue a request.
        const env = { QUEEN_DATABASE_URL: databaseUrl([standby, primary]), QUEEN_STMT_TIMEOUT_MS: '600000', QUEEN_REQUEST_TIMEOUT_MS: '600000' };
        instance = await startInstance({ workers: 1, env: { ...env, QUEEN_PUSH_SPOOL_AFTER_MS: '600000' } });
        queen = new Queen(instance);
        await queen.configure('q', { dedupWindowSeconds: 0 });
        await queen.push('q', ['a']);
    });
    after(async () => {
        queen?.close();
        await primary?.remove();
        await instance?.stop();
        await standby?.remove();
    });

    it('keeps its connections while no other server accepts writes', { timeout: 60000 }, async () => {
        const sessions = () => primary.psql("select pid from pg_stat_activity where application_name like 'queen-push %' order by 1");
        const earlier = await sessions();
        await standby.psql('alter system set log_connections = on');
        await standby.ctl('reload');
        await primary.signal('SIGSTOP');
        const push = queen.push('q', ['b']);
        await until(() => standby.log().includes('queen-probe'), 'a probe that has given up on the primary');
        await primary.signal('SIGCONT');
        await push;
        assert.equal(await sessions(), earlier);
        assert.doesNotMatch(instance.log('worker') + instance.log('keeper'), /another server has become/);
    });

    it('is replaced by the promoted standby, with nothing lost or doubled', { timeout: 60000 }, async (t) => {
        const batch = await queen.take('q', ['a', 'b'], { batch: 10 });
        await primary.signal('SIGSTOP');
        const frozenAt = Date.now();
        const early = Promise.all([queen.push('q', ['c']), batch.complete()]);
        // After a second the worker's queue lists are old, so the next push waits for them while the connections move.
        await sleep(1100); // outlasts the queue lists
        const late = queen.push('other', ['d']);
        await Promise.all([standby.ctl('promote'), early, late]);
        await queen.take('q', ['c'], { batch: 10 });
        await queen.take('other', ['d']);
        t.diagnostic(`push, ack and pop served ${Date.now() - frozenAt} ms after the freeze`);
    });
});
