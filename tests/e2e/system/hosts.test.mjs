// Hosts that share a database tell each other of work (app/keeper/hosts.h). The fallback poll comes once a minute, so
// whatever wakes a poll here within PROMPT_MS is a hint.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { knowsOfPolls, useFarHost } from '../../lib/far_host.mjs';
import { lastLookForHosts } from '../../lib/internals/sessions.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';

const PROMPT_MS = 20000;
const LONG = { wait: true, timeout: 50000, batch: 1 };
const env = { QUEEN_FALLBACK_POLL_MS: '60000' };
const ids = (answer) => (answer.status === 200 ? answer.json.messages.map((m) => m.transactionId) : []);

const promptly = (promise, what) =>
    Promise.race([promise, once(AbortSignal.timeout(PROMPT_MS), 'abort').then(() => assert.fail(`not within ${PROMPT_MS} ms: ${what}`))]);

const parked = (queen, count) => until(async () => (await queen.servedCounters()).pop_parked >= count, `${count} polls are parked`);

describe('hosts on one database', () => {
    const near = useQueen({ workers: 2, env });
    const far = useFarHost(near, { workers: 2, env });

    /* A poll on one host, a push on the other. */
    async function wakes(what) {
        const queue = unique();
        const poll = far.queen.pop(queue, LONG);
        await parked(far.queen, 1);
        await knowsOfPolls(near.queen);
        await near.queen.push(queue, ['a']);
        const answer = await promptly(poll, what);
        assert.deepEqual(ids(answer), ['a']);
        return new Batch(far.queen, answer.json);
    }

    it('pushes, nacks and acks of one host wake the polls of the other', async () => {
        const queue = unique();
        const served = [];
        const polls = [1, 2, 3].map(() => far.queen.pop(queue, LONG).then((answer) => served.push(answer)));
        await parked(far.queen, 3);
        await knowsOfPolls(near.queen);
        await near.queen.push(queue, ['a', 'b']);
        await until(() => served.length === 1, 'a push', PROMPT_MS);
        await new Batch(near.queen, served[0].json).ack([['a', 'retry']]);
        await until(() => served.length === 2, 'a nack', PROMPT_MS);
        await new Batch(near.queen, served[1].json).complete();
        await until(() => served.length === 3, 'an ack that leaves something behind', PROMPT_MS);
        assert.deepEqual(served.map(ids), [['a'], ['a'], ['b']]);
        await Promise.all(polls);
    });

    it('an ack on the other host does not hide what is pushed next', async () => {
        const queue = unique();
        for (const t of ['a', 'b', 'c', 'd']) {
            const poll = far.queen.pop(queue, LONG);
            await parked(far.queen, 1);
            await knowsOfPolls(near.queen);
            await far.queen.push(queue, [t]);
            const answer = await promptly(poll, t);
            assert.deepEqual(ids(answer), [t]);
            await new Batch(near.queen, answer.json).complete();
        }
    });

    it('more queues at once than one hint can name', async () => {
        const queues = Array.from({ length: 300 }, () => unique());
        const polls = queues.map((queue) => far.queen.pop(queue, LONG));
        await parked(far.queen, queues.length);
        await knowsOfPolls(near.queen);
        await near.queen.pushItems(queues.map((queue) => ({ queue, transactionId: queue, payload: 1 })));
        assert.deepEqual((await promptly(Promise.all(polls), 'all queues')).map(ids), queues.map((queue) => [queue]));
    });

    it('a timer that one host fires wakes the polls of the other', async () => {
        const queue = unique();
        const poll = far.queen.pop(queue, LONG);
        await parked(far.queen, 1);
        await knowsOfPolls(near.queen);
        const operation = { op: 'schedule', queue, timerKey: 'k', delayMs: 1, txn: 't', payload: Buffer.from('1').toString('base64') };
        assert.equal((await near.queen.post('/api/v1/timers', { operations: [operation] })).json.results[0].status, 'scheduled');
        assert.deepEqual(ids(await promptly(poll, 'a timer')), ['t']);
    });

    it('a keeper that was killed, on either side', async () => {
        for (const host of [near.instance, far.instance]) {
            const starts = () => host.log('keeper').split('keeper: ready').length;
            const [before, started] = [await now(), starts()];
            process.kill(host.pids().keeper[0], 'SIGKILL');
            await until(() => starts() > started, 'another keeper');
            await listening(1, before);
            await (await wakes('after a kill')).complete();
        }
    });

    const now = () => near.instance.psql('select clock_timestamp()');
    /* Until so many connections that are younger listen: their first statement does it. */
    const listening = (count, than) => until(async () => Number(await near.instance.psql(
        `select count(*) from pg_stat_activity where application_name like 'queen-hosts %' and state = 'idle' and query <> '' and backend_start > '${than}'`)) === count, `${count} listen`);

    it('connections that were lost', async () => {
        const before = await now();
        await near.instance.psql("select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'queen-hosts %'");
        await listening(2, before);
        await (await wakes('after a reconnect')).complete();
    });

    it('what others write on the channel', async () => {
        const keepers = () => [near.instance, far.instance].map((host) => host.pids().keeper);
        const before = keepers();
        for (const payload of ['', 'x', 'Waiting', '0'.repeat(15), 'g'.repeat(16), '0'.repeat(7984), 'ab'.repeat(3999), 'é'.repeat(8), 'f'.repeat(16)])
            await near.instance.psql(`select pg_notify('queen_hints', '${payload}')`);
        await (await wakes('after nonsense')).complete();
        assert.deepEqual(keepers(), before);
    });
});

describe('a host that is alone', () => {
    const c = useQueen({ workers: 2, env });

    it('sends nothing', async () => {
        const listener = spawn('psql', ['-X', '-q', '-A', '-t', '-d', `host='${c.instance.runDir}/postgres' user=queen dbname=queen`], { stdio: ['pipe', 'pipe', 'inherit'] });
        let heard = '';
        listener.stdout.on('data', (data) => (heard += data));
        const closed = new Promise((resolve) => listener.once('close', resolve));
        listener.stdin.write("listen queen_hints; select 'listens';\n");
        await until(() => heard.includes('listens'), 'psql listens');

        const queue = unique();
        const leaving = new AbortController();
        const poll = c.queen.pop(unique(), LONG, { signal: leaving.signal }).catch(() => 'left');
        await parked(c.queen, 1);
        const looks = new Set();
        await until(async () => {
            await c.queen.push(queue, [unique()]);
            looks.add(await lastLookForHosts(c.instance));
            return looks.size > 2;
        }, 'the keeper has thought of other hosts twice');
        leaving.abort();
        await poll;
        assert.equal((await c.queen.counters()).hosts_waiting, 0);
        listener.stdin.end("notify queen_hints, 'end'; select 1;\n");
        await closed;
        assert.deepEqual(heard.match(/with payload "[^"]*"/g), ['with payload "end"'], heard);
    });
});
