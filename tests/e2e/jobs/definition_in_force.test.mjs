// The definition of the live worker that started last is in force.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { ageDefinitions } from '../../lib/internals/definitions.mjs';
import { passTime } from '../../lib/internals/workers.mjs';
import { assertError, unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen({ env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
const HEARTBEAT_SECONDS = 10;
const HOURLY = { everySeconds: 3600, payload: 1 };
const OLD = { options: { retryLimit: 1 }, schedules: { both: HOURLY } };
const NEW = { options: { retryLimit: 2 }, schedules: { both: HOURLY, added: HOURLY } };

async function ok(method, path, body) {
    const answer = await c.queen.request(method, `/api/v1/${path}`, { body: JSON.stringify(body) });
    assert.ok(answer.status < 300, answer.text);
    return answer.json;
}

const optionsOf = async (queue) => (await ok('GET', `resources/queues/${queue}`)).options;
const define = (queue, definition) => ok('POST', 'definitions', { queues: { [queue]: definition } });
const warningsOf = ({ warnings }) => warnings.map(({ text }) => text).join('\n');

/* Makes the requests of a library's worker. */
class Worker {
    id = randomUUID();
    state = 'working';
    timesAsked = 0;

    constructor(queue, definition) {
        this.queue = queue;
        this.definition = definition;
    }

    send(uptimeMs = 0) {
        const queues = { [this.queue]: this.definition };
        return ok('POST', `workers/${this.id}/definitions?uptimeMs=${uptimeMs}`, { queues });
    }

    async beat() {
        const body = { kind: 'node', host: 'h', state: this.state, queues: [{ queue: this.queue }] };
        const answer = await ok('POST', `workers/${this.id}`, body);
        if (answer.define?.includes(this.queue)) {
            this.timesAsked++;
            await this.send();
        }
    }

    async stop() {
        this.state = 'stopped';
        await this.beat();
    }
}

async function start(queue, definition, uptimeMs) {
    const worker = new Worker(queue, definition);
    await worker.send(uptimeMs);
    await worker.beat();
    return worker;
}

/* Starts a worker for each definition on a new queue, and lets them run for a while. */
async function deploy(...definitions) {
    const queue = unique();
    const workers = [];
    for (const definition of definitions) workers.push(await start(queue, definition));
    await run(40, ...workers);
    return [queue, ...workers];
}

/* Time passes, in which only these workers send heartbeats. */
async function run(seconds, ...workers) {
    for (let passed = 0; passed < seconds; passed += HEARTBEAT_SECONDS) {
        await ageDefinitions(c.instance, workers[0].queue, HEARTBEAT_SECONDS);
        for (const worker of workers) await worker.beat();
    }
}

async function assertInForce(queue, { options, schedules }) {
    const stored = (await ok('GET', `export?queue=${queue}`)).queues[queue];
    assert.equal(stored.options.retryLimit, options.retryLimit);
    assert.deepEqual(stored.schedules, schedules);
}

describe('the definition in force', { concurrency: 4 }, () => {
    it('returns to the next worker after a stop, and each change is logged', async () => {
        const [queue, oldest, current] = await deploy(OLD, NEW);
        const unchanged = await ok('GET', `schedules/${queue}/both`);
        const restarted = await start(queue, OLD);
        await run(60, oldest, current, restarted);
        await assertInForce(queue, OLD);

        await restarted.stop();
        await run(50, oldest, current);
        await assertInForce(queue, NEW);
        assert.deepEqual([oldest.timesAsked, current.timesAsked], [0, 1]);
        assert.deepEqual(await ok('GET', `schedules/${queue}/both`), unchanged);
        for (const action of ['queue.configure', 'schedule.delete']) {
            const line = new RegExp(`${action}.*${restarted.id}`);
            await until(() => line.test(c.instance.log('worker')), `${action} in the log`);
        }
    });

    it('passes on when its worker is silent, and returns when that worker does', async () => {
        const [queue, old, frozen] = await deploy(OLD, NEW);
        await run(60, old);
        await assertInForce(queue, NEW);
        await run(100, old);
        await assertInForce(queue, OLD);
        await run(20, frozen, old);
        await assertInForce(queue, NEW);
    });

    it('passes on when its worker ends before its first heartbeat', async () => {
        const [queue, current] = await deploy(NEW);
        await new Worker(queue, OLD).send();
        await run(50, current);
        await assertInForce(queue, NEW);
    });

    it('stays while its worker restarts', async () => {
        const [queue, old, current] = await deploy(OLD, NEW);
        await current.stop();
        await old.beat();
        await run(60, old, await start(queue, NEW));
        assert.equal(old.timesAsked, 0);
    });

    it('stays when all workers stop', async () => {
        const [queue, old, current] = await deploy(OLD, NEW);
        await current.stop();
        old.state = 'stopping';
        await run(60, old);
        await assertInForce(queue, NEW);
    });

    it('stays through an outage in which all heartbeats lapse', async () => {
        const [queue, old, current] = await deploy(OLD, NEW);
        await ageDefinitions(c.instance, queue, 600);
        await old.send();
        await assertInForce(queue, NEW);
        await run(60, old, current);
        assert.equal(old.timesAsked, 0);
    });

    it('stays when an earlier worker reaches the broker late', async () => {
        const [queue] = await deploy(NEW);
        await start(queue, OLD, 3_600_000);
        await assertInForce(queue, NEW);
    });

    it('is that of a new worker after the clock was set back', async () => {
        const [queue, old] = await deploy(OLD);
        await ageDefinitions(c.instance, queue, -3600);
        await run(10, await start(queue, NEW), old);
        await assertInForce(queue, NEW);
    });

    it('is that of a script until a worker starts', async () => {
        const [queue, old, current] = await deploy(OLD, OLD);
        const starting = new Worker(queue, OLD);
        await starting.send();
        await define(queue, NEW);
        await run(200, old, current, starting);
        await starting.stop();
        await run(200, old, current);
        await current.send(); // It has found that another of its queues was deleted.
        await assertInForce(queue, NEW);
        await start(queue, OLD);
        await assertInForce(queue, OLD);
    });

    it('is that of a script although a worker without definitions stops', async () => {
        const [queue, current] = await deploy(OLD);
        const unnamed = new Worker(queue);
        await define(queue, OLD);
        await run(20, unnamed, current);
        await define(queue, NEW);
        await unnamed.stop();
        await run(200, current);
        await assertInForce(queue, NEW);
    });

    it('passes on when its worker takes no more jobs, and does not return at its goodbye', async () => {
        const [queue, old, canary] = await deploy(OLD, NEW);
        canary.state = 'stopping';
        await canary.beat();
        await old.beat();
        await run(30, canary, old);
        await assertInForce(queue, OLD);
        await canary.send();
        await canary.stop();
        await run(30, old);
        await assertInForce(queue, OLD);
        assert.deepEqual([old.timesAsked, canary.timesAsked], [1, 0]);
    });

    for (const encryptionEnabled of [false, true]) {
        it(`restores a deleted ${encryptionEnabled ? 'encrypted' : 'plain'} schedule only at a start`, async () => {
            const withLimit = (retryLimit, schedules) => ({ options: { retryLimit, encryptionEnabled }, schedules });
            const first = withLimit(1, { both: HOURLY, first: HOURLY });
            const [queue, oldest, ...later] = await deploy(first, withLimit(2, OLD.schedules), withLimit(4, OLD.schedules));
            await ok('DELETE', `schedules/${queue}/both`);
            await later[1].send();
            await assertInForce(queue, withLimit(4, {}));

            await later[1].stop();
            await run(30, oldest, later[0]);
            await assertInForce(queue, withLimit(2, {}));
            await later[0].stop();
            await run(30, oldest);
            await assertInForce(queue, withLimit(1, { first: HOURLY }));

            await start(queue, first);
            await assertInForce(queue, first);
        });
    }

    it('leaves what an operator has set, and asks for it only once', async () => {
        const [queue, old, current] = await deploy(OLD, NEW);
        await c.queen.configure(queue, { retryLimit: 9 });
        await current.stop();
        await run(60, old);
        await assertInForce(queue, { ...OLD, options: { retryLimit: 9 } });
        assert.equal(old.timesAsked, 1);
    });

    const creations = {
        'a first use': (queue) => ok('POST', 'definitions/create', { queues: { [queue]: {} } }),
        'a plain push and poll': async (queue) => {
            await c.queen.push(queue, ['a']);
            await c.queen.take(queue, ['a']);
        },
    };
    for (const [name, create] of Object.entries(creations)) {
        it(`returns to a deleted queue that ${name} has created again`, async () => {
            const [queue, old, current] = await deploy(OLD, NEW);
            await ok('DELETE', `resources/queues/${queue}`);
            await create(queue);
            await run(10, old, current);
            await assertInForce(queue, NEW);
            assert.equal((await optionsOf(queue)).leaseScope, 'message');
            assert.equal(old.timesAsked, 0);
        });
    }
});

describe('a definition', { concurrency: true }, () => {
    it('turns encryption off only with an explicit false', async () => {
        const queue = unique();
        for (const [given, expected] of [[true, true], [undefined, true], [null, true], [false, false]]) {
            await define(queue, { options: { encryptionEnabled: given } });
            assert.equal((await optionsOf(queue)).encryptionEnabled, expected, `after ${given}`);
        }
    });

    for (const configured of [false, true]) {
        it(`leaves an ordered queue that others read, ${configured ? 'with' : 'without'} options`, async () => {
            const queue = unique();
            if (configured) await c.queen.configure(queue, { leaseTime: 9 });
            await c.queen.push(queue, ['a']);
            await c.queen.take(queue, ['a']);
            const before = await optionsOf(queue);
            await start(queue, NEW);
            assert.match(warningsOf(await define(queue, NEW)), /others read this ordered queue/);
            assert.deepEqual(await optionsOf(queue), before);

            await c.queen.configure(queue, { profile: 'jobs' });
            assert.equal(warningsOf(await define(queue, NEW)), '');
            await assertInForce(queue, NEW);
        });
    }

    it('tells its worker the options of the queue, and its groups by age', async () => {
        const worker = await start(unique(), NEW);
        const { queue } = worker;
        await c.queen.push(queue, ['a']);
        for (const consumerGroup of ['removed', 'z', 'a']) await c.queen.pop(queue, { consumerGroup });
        await ok('DELETE', `consumer-groups/removed/queues/${queue}`);
        const expected = { options: await optionsOf(queue), consumerGroups: ['z', 'a'] };
        assert.deepEqual((await worker.send()).queues, { [queue]: expected });
    });

    it('is refused with a wrong id or uptime', async () => {
        for (const [path, error] of [
            ['w/definitions?uptimeMs=-1', /uptimeMs must be from 0/],
            ['w/definitions?uptimeMs=long', /uptimeMs/],
            [`${'w'.repeat(65)}/definitions`, /id.*64/],
        ]) {
            assertError(await c.queen.post(`/api/v1/workers/${path}`, { queues: {} }), 400, error);
        }
    });

    it('has its schedules named by why, with commands that delete them, once its task is gone', async () => {
        const queue = unique();
        const keys = ["-it's; due", 'nightly'];
        const worker = await start(queue, { schedules: { [keys[0]]: HOURLY, [keys[1]]: HOURLY } });
        await ok('PUT', `schedules/${queue}/operators`, HOURLY);
        await worker.stop();
        await ok('POST', `schedules/${queue}/nightly/run`, {});
        await passTime(c.instance, queue, 70);
        const finding = async () => {
            const { findings } = await ok('GET', `resources/queues/${queue}/why`);
            return findings.find(({ state }) => state === 'no_worker');
        };
        const { schedules, remedy } = await finding();
        assert.deepEqual(schedules, keys);
        assert.match(remedy, /"nightly" with queenctl schedule delete/);

        const { out } = await finish(c, ['why', queue]);
        for (const [, command] of out.matchAll(/If the task was removed: (.*)/g)) {
            await finish(c, ['--norc', '-c', command.replace('delete', 'delete --yes')], { program: 'bash' });
        }
        assert.equal((await finding()).schedules, undefined);
        await ok('GET', `schedules/${queue}/operators`);
    });
});
