// A busy host keeps its requests on as few workers as they need, so that they share commits.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { before, describe, it } from 'node:test';
import { signal } from '../../lib/instance.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const CLIENTS = 32;
const SAMPLE = 10 * CLIENTS;

/* The read calls of a process. A worker makes at least one for each request. */
const readsOf = (pid) => Number(/^syscr: (\d+)/m.exec(fs.readFileSync(`/proc/${pid}/io`, 'utf8'))[1]);

describe('a busy host with four workers', () => {
    // A request that waits for a quarter of this time calls in all workers, which a slow machine must not cause.
    const c = useQueen({ workers: 4, env: { QUEEN_ADMIT_WAIT_MS: '10000' } });
    // Slow commits keep the requests in the workers, however slow this process is.
    before(async () => {
        for (const setting of ['fsync = on', 'commit_siblings = 0', 'commit_delay = 10000']) await c.instance.psql(`alter system set ${setting}`);
        await c.instance.psql('select pg_reload_conf()');
    });

    const push = (name, client) => c.queen.pushItems([{ queue: name, partition: `p${client}`, payload: 1 }]);
    const configure = (name, client) => c.queen.post('/api/v1/configure', { queue: `${name}-${client}`, options: {} });

    /* Sends requests from many clients until the test ends. */
    function startLoad(t, send = push) {
        const name = unique(), load = { answers: Array(CLIENTS).fill(0), failures: [], going: true };
        const clients = load.answers.map(async (_, i) => {
            while (load.going) {
                const { status } = await send(name, i);
                if (status < 300) load.answers[i]++;
                else load.failures.push(status);
            }
        });
        load.total = () => load.answers.reduce((a, b) => a + b);
        load.stop = () => {
            load.going = false;
            return Promise.all(clients);
        };
        t.after(load.stop);
        return load;
    }

    /* Each worker with its share of the next requests. */
    async function shares(load) {
        const workers = c.instance.pids().worker, earlier = workers.map(readsOf), enough = load.total() + SAMPLE;
        await until(() => load.total() >= enough, 'the load goes on');
        const reads = workers.map((pid, i) => readsOf(pid) - earlier[i]), all = reads.reduce((a, b) => a + b);
        return workers.map((pid, i) => ({ pid, share: reads[i] / all }));
    }

    /* Waits until one worker serves nearly all requests, and resolves to it. */
    const gathered = (load) => until(async () => {
        const workers = await shares(load), { gathers } = await c.queen.servedCounters();
        return workers.length === 4 && gathers === 1 && workers.find(({ share }) => share > 0.9)?.pid;
    }, 'one worker has the load', 60000);

    async function allGoOn(load) {
        const earlier = [...load.answers];
        await until(() => load.answers.every((count, i) => count > earlier[i] + 1), 'every client is served again');
    }

    it('moves the load to one worker without a failure, and uses all again when it ends', async (t) => {
        const queue = unique(), polls = Array.from({ length: 8 }, () => c.queen.pop(queue, { batch: 1, partitions: 1, wait: true, timeout: 100000 }));
        await until(async () => (await c.queen.servedCounters()).pop_parked === polls.length, 'the polls wait in any worker');
        const load = startLoad(t);
        await gathered(load);
        for (const i of polls.keys()) await c.queen.push(queue, ['a'], `p${i}`);
        for (const poll of polls) assert.equal((await poll).status, 200);
        await load.stop();
        assert.deepEqual(load.failures, []);
        await until(async () => {
            const counters = await c.queen.servedCounters();
            return counters.in_use === 4 && counters.gathers === 0;
        }, 'all workers are in use');
    });

    it('loses only the open requests of that worker when it is killed', async (t) => {
        const load = startLoad(t);
        signal([await gathered(load)], 'SIGKILL');
        await allGoOn(load);
        assert.ok(load.failures.every((status) => status === 503), `${load.failures}`);
        await gathered(load);
    });

    it('replaces that worker after five seconds when it is frozen', async (t) => {
        const load = startLoad(t), worker = await gathered(load);
        signal([worker], 'SIGSTOP');
        await allGoOn(load);
        await until(() => !c.instance.pids().worker.includes(worker), 'the worker is killed');
        assert.match(c.instance.log('worker'), new RegExp(`queen-worker ${worker} has made no progress for 5 s`));
    });

    it('fails no request in a reload, and gathers on a new worker', async (t) => {
        const load = startLoad(t), old = await gathered(load);
        await c.instance.queenctl('scale', '4');
        await until(() => !c.instance.pids().worker.includes(old) && c.instance.pids().worker.length === 4, 'the old workers have left');
        await gathered(load);
        assert.deepEqual(load.failures, []);
    });

    it('calls in the others for requests that share no statement', async (t) => {
        await gathered(startLoad(t));
        const load = startLoad(t, configure);
        await until(async () => (await shares(load)).every(({ share }) => share < 0.7), 'several workers serve');
    });
});
