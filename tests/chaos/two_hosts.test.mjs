// The load of kill.test.mjs on two hosts of four workers each, which take its requests in turn. One is behind PgBouncer.
import { after, before, describe, it } from 'node:test';
import { signal, startInstance } from '../lib/instance.mjs';
import { startPooledHost } from '../lib/pooled_host.mjs';
import { Queen } from '../lib/queen.mjs';
import { sized } from '../lib/soak.mjs';
import { until } from '../lib/wait.mjs';
import { Load } from './lib/load.mjs';

const WORKERS = 4;

describe('two hosts with four workers each', () => {
    let direct, pooled;
    before(async () => {
        direct = new Queen(await startInstance({ workers: WORKERS, defaultPause: true }));
        pooled = await startPooledHost(direct.instance, 'transaction', {}, WORKERS);
    });
    after(async () => {
        await pooled?.stop();
        direct?.close();
        await direct?.instance.stop();
    });

    /* The worker in the first slot has the load of a busy host. */
    const firstWorker = async (host) => [(await host.status()).slots.find(({ kind, alive }) => kind === 'worker' && alive).pid];
    const STRIKES = [firstWorker, (host) => host.instance.pids().flusher, (host) => host.instance.pids().worker];

    async function killUnderLoad(t) {
        const load = new Load(direct.instance, { others: [pooled.queen.instance], producers: 8, partitionsEach: 2 });
        load.start();
        t.after(() => load.abandon());
        await until(() => load.didSomething(), 'the load runs');
        for (const strike of STRIKES.slice(0, sized(1, STRIKES.length))) {
            for (const host of [direct, pooled.queen]) {
                signal(await strike(host), 'SIGKILL');
                await load.servesAgain(Date.now());
                await until(() => host.instance.pids().worker.length === WORKERS, 'the workers are replaced');
            }
        }
        t.diagnostic(JSON.stringify(await load.finish()));
    }

    it('lose, repeat and reorder nothing when processes are killed', killUnderLoad);

    it('nor do they with slow commits', async (t) => {
        for (const setting of ['fsync = on', 'commit_siblings = 0', 'commit_delay = 4000']) await direct.instance.psql(`alter system set ${setting}`);
        await direct.instance.psql('select pg_reload_conf()');
        await killUnderLoad(t);
    });
});
