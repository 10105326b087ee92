// How queenctl work chooses its group, what it warns of, and when --until-empty ends.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { routeOf, startRelay } from '../docs/relay.mjs';
import { finish, start } from './program.mjs';
import { startWorker } from './worker.mjs';

const PRINT = ['--until-empty', '--', 'sh', '-c', 'echo $QUEEN_JOB_TRANSACTION_ID $QUEEN_JOB_GROUP'];

describe('the setup of queenctl work', { concurrency: 4 }, () => {
    const c = useQueen();
    /** @type {(args: string[], options?: object) => ReturnType<typeof finish>} */
    const work = (args, options) => finish(c, ['work', ...args, ...PRINT], options);
    /** A job queue whose job "old" this group has finished. @param {string} group */
    const usedBy = async (group) => {
        const queue = await jobQueue(c.queen, ['old']);
        await work([queue, '-g', group]);
        return queue;
    };
    /** @param {ReturnType<typeof start>} program */
    const exitCode = async (program) => {
        await until(() => program.code !== undefined, () => `the worker ends\n${program.out}${program.err}`);
        return program.code;
    };

    it("joins each queue's only group, or else the default one", async () => {
        const groups = ['senders', 'é "&', '__QUEUE_MODE__'], queues = [await usedBy(groups[0]), await usedBy(groups[1]), await jobQueue(c.queen, [])];
        for (const queue of queues) await c.queen.push(queue, jobIds(9));
        const { out, err } = await work([...queues, '--concurrency', '6']);
        assert.deepEqual(out.trim().split('\n').sort(), groups.flatMap((group) => jobIds(9).map((id) => `${id} ${group}`)).sort());
        assert.doesNotMatch(err, /may run again/);
        assert.equal((await work(queues)).out, '');
    });

    it('joins no group that has not popped', async () => {
        const unused = await jobQueue(c.queen, ['new']), used = await usedBy('senders');
        await c.queen.push(used, ['new']);
        for (const queue of [unused, used]) {
            for (const [action, body] of [['pause', {}], ['seek', { toEnd: true }], ['configure', { options: { retryLimit: 1 } }]]) {
                assert.equal((await c.queen.post(`/api/v1/consumer-groups/${action}/queues/${queue}/${action}`, body)).status, 200);
            }
        }
        assert.deepEqual((await work([unused, used])).out.trim().split('\n').sort(), ['new __QUEUE_MODE__', 'new senders']);
    });

    it('ends at a redirect, as any command does, and names the new address', async (t) => {
        const Location = 'https://ada:secret@127.0.0.1:1/new/api/v1/resources?key=secret';
        for (const status of [301, 307]) {
            const url = await startRelay(t, c.instance.url, (_, response) => response.writeHead(status, { Location }).end());
            for (const words of [['work', 'mail', '--url', url, ...PRINT], ['resume', 'mail', '--url', url], ['queues', '--url', url]]) {
                const { err } = await finish(c, words, { code: 1 });
                assert.ok(err.includes(`a redirect to https://127.0.0.1:1/new is not followed (HTTP ${status})`), err);
            }
        }
    });

    it('waits for the broker to tell the group', async (t) => {
        const queue = await usedBy('senders'), faults = new Set(['resources', 'consumer-groups']);
        const url = await startRelay(t, c.instance.url, (request, response) => faults.delete(routeOf(request).split('?')[0]) && response.writeHead(502).end());
        await c.queen.push(queue, ['new']);
        assert.deepEqual([(await work([queue, '--url', url])).out, faults.size], ['new senders\n', 0]);
    });

    it('warns of a further group of a job queue, and then needs --group', async () => {
        const queue = await usedBy('senders'), { out, err } = await work([queue, '-g', 'sneders'], { warns: true });
        assert.match(err, /warning: .* has no group sneders, only senders; a new group runs every stored job again/);
        assert.equal(out, 'old sneders\n');
        await work([queue, '-g', 'sneders']);
        assert.match((await work([queue], { code: 2 })).err, /--group is required.* senders, sneders/);
    });

    for (const flag of ['', '--yes']) {
        it(`only warns of a further group on a terminal that nobody watches ${flag}`, async (t) => {
            const queue = await usedBy('senders');
            const terminal = start(c, ['-qec', `exec queenctl work ${queue} -g other ${flag} --until-empty -- true`, '/dev/null'], { program: 'script' });
            t.after(() => terminal.child.kill());
            assert.deepEqual([await exitCode(terminal), (await c.queen.get(`/api/v1/consumer-groups?queue=${queue}`)).json.length], [0, 2]);
            assert.match(terminal.out, /warning: .* has no group other, only senders/);
        });
    }

    it("refuses a comment in a service's ARGUMENTS, but not a # that is meant", async () => {
        const queue = await jobQueue(c.queen, []);
        for (const [end, code] of [['# orders -- true', 2], ['#orders -- true', 2], ['-- true # orders', 2], ['-- true #channel', 0]]) {
            const ARGUMENTS = `${queue} -g g --until-empty ${end}`;
            const { err } = await finish(c, ['work', ...ARGUMENTS.split(' ')], { code, env: { ARGUMENTS } });
            assert.equal(/put the comment on a line of its own/.test(err), code === 2);
        }
        await work([queue, `#${queue}`, '-g', 'g']);
    });

    it('warns if --concurrency has no effect', async () => {
        const queue = unique(), args = [queue, '-g', 'g', '--concurrency', '2'];
        await c.queen.push(queue, ['a']);
        assert.match((await work(args, { warns: true })).err, /warning: .*--concurrency.*profile=jobs/);
        await work([queue, '-g', 'g']);
        await c.queen.push(queue, ['b'], 'named');
        await work(args);
    });

    it('warns if the order of the queues overrides their priority', async () => {
        const low = await jobQueue(c.queen, []), high = await jobQueue(c.queen, [], { priority: 5 });
        assert.match((await work([low, high, '-g', 'g'], { warns: true })).err, new RegExp(`warning: the queue ${low} goes before ${high}`));
        await work([high, low, '-g', 'g']);
    });

    for (const command of ['true', 'no-such-command']) {
        it(`ends --until-empty for a paused group of a rate-limited queue, with ${command}`, async (t) => {
            const queue = await jobQueue(c.queen, ['a'], { rateLimit: { messages: 1, perSeconds: 1 } });
            await finish(c, ['pause', queue, '-g', 'g', '--yes'], { warns: true });
            const worker = startWorker(t, c, queue, ['--until-empty', '--', command]);
            assert.deepEqual([await exitCode(worker), worker.out], [0, '']);
        });
    }

    it('ends --until-empty with a missing command once no job is ready', async (t) => {
        const queue = await jobQueue(c.queen, ['a']), routes = [];
        const url = await startRelay(t, c.instance.url, (request) => void routes.push(request.url));
        const worker = startWorker(t, c, queue, [unique(), '--url', url, '--until-empty', '--', 'no-such-command']);
        await until(() => routes.filter((route) => route.includes(`${queue}/depth`)).length >= 2, () => `a second look\n${worker.err}`);
        await work([queue, '-g', 'g']);
        assert.equal(await exitCode(worker), 0);
        assert.match(worker.err, /cannot start no-such-command/);
    });
});
