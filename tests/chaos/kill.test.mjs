// Processes are killed under load: no acknowledged push is lost, no acknowledged message comes back, the
// order of each partition holds, and everything serves again by itself: within 10 s in make soak.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { signal, startInstance } from '../lib/instance.mjs';
import { sized } from '../lib/soak.mjs';
import { Load } from './lib/load.mjs';
import { sleep, until } from '../lib/wait.mjs';

const SERVES_AGAIN_MS = sized(30000, 10000);

describe('kill under load', () => {
    let instance;
    before(async () => {
        instance = await startInstance({ workers: 2, defaultPause: true });
    });
    after(async () => {
        await instance?.stop();
    });

    /* Runs the load, strikes some times, waits each time until it serves again. strike() returns the
     * pids that must be gone afterwards. */
    async function scenario(t, rounds, strike) {
        const load = new Load(instance);
        load.start();
        t.after(() => load.abandon());
        await load.servesAgain(Date.now(), SERVES_AGAIN_MS);
        await until(() => load.didSomething(), 'the load runs');
        for (let round = 0; round < rounds; round++) {
            await sleep(sized(0, 500) + 200 * round); // the strikes meet the load at different moments
            const since = Date.now();
            const struck = await strike(round);
            assert.ok(struck.length > 0, 'something was struck');
            const ms = await load.servesAgain(since, SERVES_AGAIN_MS);
            t.diagnostic(`round ${round}: served again after ${ms} ms`);
            await waitGone(struck);
            await until(complete, () => JSON.stringify(instance.pids()), SERVES_AGAIN_MS);
        }
        t.diagnostic(JSON.stringify(await load.finish()));
    }

    /* Whoever was killed is back, not only routed around. */
    function complete() {
        const p = instance.pids();
        return p.worker.length === 2 && p.flusher.length === 1 && p.keeper.length === 1 && p.postmaster.length === 1 && p.nginx.length >= 2;
    }

    function kill(pids) {
        signal(pids, 'SIGKILL');
        return pids;
    }

    it('a worker', (t) => scenario(t, sized(2, 4), async (round) => (
        kill([await until(() => instance.pids().worker[round % 2], 'the worker to kill')]))));

    it('all workers', (t) => scenario(t, sized(1, 3), () => kill(instance.pids().worker)));

    it('the flusher', (t) => scenario(t, sized(1, 4), () => kill(instance.pids().flusher)));

    it('the keeper', (t) => scenario(t, sized(1, 2), () => kill(instance.pids().keeper)));

    it('nginx: master, then workers', (t) => scenario(t, 2, async (round) => {
        // A new master serves through the old workers' last moments before it has its own.
        await until(() => instance.pids().nginx.length >= 2, 'a worker of nginx');
        const { nginx } = instance.pids();
        return kill(round === 0 ? [nginx[0]] : nginx.slice(1));
    }));

    it('PostgreSQL, immediate shutdown', (t) => scenario(t, sized(1, 3), () => {
        const { postmaster } = instance.pids();
        signal(postmaster, 'SIGQUIT');
        return waitGone(postmaster);
    }));

    it('PostgreSQL, SIGKILL of the postmaster', (t) => scenario(t, sized(1, 2), () => kill(instance.pids().postmaster)));

    it('one database session after another, by SIGTERM from the server', (t) => scenario(t, sized(1, 4), async () => {
        const ended = await instance.psql(`select pid, pg_terminate_backend(pid) from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid()`);
        return ended.split('\n').map((line) => Number(line.split('|')[0]));
    }));

    it('all supervisors; the others take over', (t) => scenario(t, sized(1, 2), () => {
        const dir = path.join(instance.runDir, 'pid');
        const files = fs.readdirSync(dir).filter((name) => name.endsWith('.supervisor'));
        assert.equal(files.length, 5);
        return kill(files.map((name) => Number(fs.readFileSync(path.join(dir, name), 'utf8'))));
    }));

    it('everything at once, supervisors excepted', (t) => scenario(t, sized(1, 3), () => {
        const { worker, flusher, keeper, nginx, postmaster } = instance.pids();
        return kill([...worker, ...flusher, ...keeper, ...nginx, ...postmaster]);
    }));

    async function waitGone(pids) {
        await until(() => !Object.values(instance.pids()).flat().some((pid) => pids.includes(pid)), `${pids} have ended`);
        return pids;
    }
});
