// A host of the previous release keeps running while the current build migrates its database, and then serves the new schema.
// It obeys the pauses and limits that a current host sets. upgrade.test.mjs covers the stored data, and work that passes between both versions.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { consume } from '../../lib/everyday.mjs';
import { hold } from '../../lib/hold.mjs';
import { signal, startInstance } from '../../lib/instance.mjs';
import { Batch, Queen, sleep, until } from '../../lib/queen.mjs';
import { startQueenctl } from '../../lib/queenctl.mjs';
import { importRelease, ROLLING_RELEASE, skipWithout } from '../../lib/release.mjs';
import * as schedules from '../../lib/schedules.mjs';

const LEASE_SECONDS = 3; // a pop that is answered 503 may have left a lease

let old;

async function call(method, target, body, host = old) {
    const answer = await host.request(method, `/api/v1/${target}`, { body: JSON.stringify(body) });
    assert.ok(answer.status < 300 && answer.json.success !== false, `${method} ${target}: ${answer.status} ${answer.text}`);
    return answer.json;
}

const get = (target) => call('GET', target);
const databaseUrl = () => `host=${old.instance.runDir}/postgres user=queen dbname=queen`;

/* Producers and consumers that repeat a request after a 503. Any other failure ends up in `errors`. */
class Load {
    pushed = {}; // queue -> partition -> ids, in the order of their answers
    delivered = {}; // queue/group -> partition -> ids, in the order of their first delivery
    rounds = []; // of each client
    errors = [];
    #completed = new Set();
    #producing = true;
    #consuming = true;
    #producers;
    #consumers;

    constructor() {
        const producer = (queue, partition) => this.#repeat(() => this.#producing, (n) => this.#push(queue, partition(n), n));
        const consumer = (queue, group, parameters, settle) => this.#repeat(() => this.#consuming, () => this.#consume(queue, group, parameters, settle));
        this.#producers = [
            producer('orders', (n) => `busy-${n % 3}`),
            producer('orders', (n) => `new-${n}`),
            producer('orders', (n) => `idle-${n % 200}`),
            producer('steps', (n) => `p${n % 3}`),
            producer('bounded', () => 'p'),
        ];
        this.#consumers = [
            ...[1, 2].map(() => consumer('orders', 'billing', { batch: 5 }, (batch) => this.#ack(batch))),
            consumer('orders', 'audit', { batch: 20, partitions: 10 }, (batch) => this.#ack(batch)),
            consumer('steps', 'mover', { batch: 5 }, (batch) => this.#forward(batch)),
            consumer('results', 'billing', { batch: 5 }, (batch) => this.#ack(batch)),
        ];
    }

    async #repeat(goesOn, step) {
        const client = this.rounds.push(0) - 1;
        try {
            for (; goesOn(); this.rounds[client]++) await step(this.rounds[client]);
        } catch (error) {
            this.errors.push(error);
        }
    }

    async #send(request) {
        const started = Date.now();
        for (let repeated = false; ; repeated = true) {
            const answer = await request();
            if (answer.status < 300) return Object.assign(answer, { repeated });
            assert.ok(answer.status === 503 && Date.now() - started < 30000, `${request} got ${answer.status} ${answer.text} after ${Date.now() - started} ms`);
            await sleep(50); // a client's pause before it tries again
        }
    }

    #note(book, key, partition, id) {
        const ids = (book[key] ??= {})[partition] ??= [];
        if (!ids.includes(id)) ids.push(id);
    }

    async #push(queue, partition, n) {
        const transactionId = `${partition}:${n}`;
        const answer = await this.#send(() => old.pushItems([{ queue, partition, transactionId, payload: n }]));
        assert.match(answer.json[0].status, answer.repeated ? /^(queued|duplicate|buffered)$/ : /^(queued|buffered)$/);
        this.#note(this.pushed, queue, partition, transactionId);
        await sleep(15); // the pace of the load
    }

    async #consume(queue, consumerGroup, parameters, settle) {
        const started = Date.now();
        const answer = await this.#send(() => old.pop(queue, { consumerGroup, leaseSeconds: LEASE_SECONDS, wait: true, timeout: 200, ...parameters }));
        if (answer.status === 204) return;
        const key = `${queue}/${consumerGroup}`, names = answer.json.messages.map((m) => `${key}/${m.transactionId}`);
        assert.deepEqual(names.filter((name) => this.#completed.has(name)), [], 'delivered again after its ack');
        for (const m of answer.json.messages) this.#note(this.delivered, key, m.partition, m.transactionId);
        const settled = await settle(answer.json);
        if ([settled.json].flat().every((result) => result.success)) return names.forEach((name) => this.#completed.add(name));
        // The first try may have committed, or a slow machine may have let the lease expire.
        assert.ok(settled.repeated || Date.now() - started >= 1000 * LEASE_SECONDS, settled.text);
    }

    #acks({ messages, consumerGroup }) {
        return messages.map(({ transactionId, partitionId, leaseId }) => ({ transactionId, partitionId, leaseId, consumerGroup, status: 'completed' }));
    }

    #ack(batch) {
        return this.#send(() => old.ackBatch(this.#acks(batch), batch.consumerGroup));
    }

    #forward(batch) {
        const items = batch.messages.map(({ partition, transactionId, data }) => ({ queue: 'results', partition, transactionId, payload: data }));
        const operations = [...this.#acks(batch).map((ack) => ({ type: 'ack', ...ack })), { type: 'push', items }];
        return this.#send(() => old.post('/api/v1/transaction', { operations, requiredLeases: [batch.leaseId] }));
    }

    /* Waits until every client has made so many more rounds. */
    async advance(count) {
        const wanted = this.rounds.map((rounds) => rounds + count);
        await until(() => this.errors.length > 0 || this.rounds.every((rounds, i) => rounds >= wanted[i]), () => `the clients reach rounds ${wanted}, not ${this.rounds}`, 120000);
        assert.ifError(this.errors[0]);
    }

    async stopProducers() {
        this.#producing = false;
        await Promise.all(this.#producers);
    }

    async stop() {
        await this.stopProducers();
        this.#consuming = false;
        await Promise.all(this.#consumers);
    }
}

/* Consumes all that a group has pending. Resolves to the ids by partition. */
async function drain(queue, consumerGroup, parameters) {
    const ids = {};
    for (let answer; (answer = await old.pop(queue, { consumerGroup, batch: 10, ...parameters })).status !== 204;) {
        assert.equal(answer.status, 200, answer.text);
        for (const m of answer.json.messages) (ids[m.partition] ??= []).push(m.transactionId);
        await new Batch(old, answer.json).complete();
    }
    return ids;
}

/* Keeps queenctl migrate from replacing the functions until it has given way to the calls, so that it must try again. */
async function migrateSlowly() {
    const resume = await hold(old.instance, 'lock table queen.schema_functions');
    const { child, output, ended } = startQueenctl(databaseUrl(), ['migrate']);
    try {
        await until(() => child.exitCode !== null || /the migration waits.*\(psql,/.test(output()), 'the migrations', 120000);
    } catch (error) {
        const sessions = await old.instance.psql("select pid, application_name, pg_blocking_pids(pid) from pg_stat_activity where state = 'active'");
        throw new Error(`${error.message}. The active sessions and their blockers:\n${sessions}`);
    } finally {
        await resume();
    }
    return ended;
}

const pending = async (queue, group) => (await get(`resources/queues/${queue}/depth?group=${group}`)).pending;
const groupsOf = async (queue) => Object.fromEntries((await get('consumer-groups')).filter((g) => g.queueName === queue).map((g) => [g.name, g.totalLag ?? 0]));

const WALKS = ['group', 'seek', 'listed', 'cleared', 'ungrouped', 'deleted'];
const ALL = { idle: ['i1', 'i2'], behind: ['b1', 'b2', 'b3'], woken: ['w1', 'w2'], fresh: ['f1'] };
const PENDING = { behind: ['b2', 'b3'], woken: ['w2'], fresh: ['f1'] }; // for the group g

/* The part of ALL that is older than the migration. */
async function writeBefore(queue) {
    await old.push(queue, ['i1', 'i2'], 'idle');
    await old.push(queue, ['b1'], 'behind');
    await old.push(queue, ['w1'], 'woken');
    await drain(queue, 'g');
    await old.push(queue, ['b2', 'b3'], 'behind');
}

async function writeAfter(queue) {
    await old.push(queue, ['w2'], 'woken');
    await old.push(queue, ['f1'], 'fresh');
    return queue;
}

describe(`a host of ${ROLLING_RELEASE} in a rolling upgrade`, { skip: skipWithout(ROLLING_RELEASE, 'the rolling upgrade test') }, () => {
    before(async () => {
        const release = await importRelease(ROLLING_RELEASE);
        old = new Queen(await release.startInstance({ env: { QUEEN_BUILD_DIR: '' } }));
        await Promise.all([...WALKS.map(writeBefore), old.configure('limited', { enforce: ['maxSize'], maxSize: 3 })]);
        await old.push('limited', ['a']);
        await schedules.put(old, 'only.scheduled', 'k');
        await deadLetters(old, 'letters', ['before'], { partition: 'p' });
    }, { timeout: 600000 });

    after(async () => {
        old?.close();
        await old?.instance.stop();
    });

    it('delivers every push to each group in order while the schema changes', async (t) => {
        const idle = Array.from({ length: 200 }, (_, n) => ({ queue: 'orders', partition: `idle-${n}`, payload: n }));
        await call('POST', 'push', { items: idle });
        for (const group of ['billing', 'audit']) await drain('orders', group, { batch: 200, partitions: 50 });
        await old.configure('bounded', { enforce: ['maxSize'], maxSize: 1000000 });
        const migrations = async () => Number(await old.instance.psql('select count(*) from queen.schema_migrations'));

        const load = new Load();
        t.after(() => load.stop());
        await load.advance(20);
        const { code, output } = await migrateSlowly();
        assert.equal(code, 0, output);
        assert.equal(await migrations(), fs.readdirSync(new URL('../../../sql/migrations', import.meta.url)).filter((name) => name.endsWith('.sql')).length, output);
        await load.advance(40);
        await load.stopProducers();

        const { orders, steps } = load.pushed;
        const expected = { 'orders/billing': orders, 'orders/audit': orders, 'steps/mover': steps, 'results/billing': steps };
        const count = (book) => Object.values(book).flatMap(Object.values).flat().length;
        // On a timeout, the comparison below names what is missing.
        await until(() => load.errors.length > 0 || count(load.delivered) >= count(expected), 'all deliveries').catch(() => {});
        assert.ifError(load.errors[0]);
        assert.deepEqual(load.delivered, expected);
        for (const key of Object.keys(expected)) await until(async () => await pending(...key.split('/')) === 0, `all acks of ${key}`);
        await load.stop();
        assert.ifError(load.errors[0]);
    });

    it('registers new groups', async () => {
        const queue = await writeAfter('group');
        assert.deepEqual(await drain(queue, 'all'), ALL);
        assert.deepEqual(await drain(queue, 'late', { subscriptionMode: 'new' }), {});
        await old.push(queue, ['i3'], 'idle');
        await old.push(queue, ['n1'], 'newest');
        assert.deepEqual(await groupsOf(queue), { all: 2, late: 2, g: 6 });
        for (const group of ['all', 'late']) assert.deepEqual(await drain(queue, group), { idle: ['i3'], newest: ['n1'] });
    });

    it('seeks back and delivers again', async () => {
        const queue = await writeAfter('seek');
        const seek = (below, target) => call('POST', `consumer-groups/g/queues/${queue}${below}/seek`, target);
        const start = { timestamp: new Date(0) };
        assert.deepEqual(await drain(queue, 'g'), PENDING);
        await seek('/partitions/idle', start);
        assert.deepEqual(await drain(queue, 'g'), { idle: ALL.idle });
        assert.equal((await seek('', { ...start, dryRun: true })).redelivered, 8);
        assert.equal((await seek('', start)).partitionsUpdated, 4);
        assert.equal(await pending(queue, 'g'), 8);
        assert.deepEqual(await drain(queue, 'g', { partitions: 10 }), ALL);
        await seek('', start);
        await seek('', { toEnd: true });
        assert.deepEqual(await drain(queue, 'g'), {});
    });

    it('reports depth, listings and the diagnosis', async () => {
        const queue = await writeAfter('listed');
        assert.equal((await old.popPartition(queue, 'woken', { consumerGroup: 'g' })).status, 200);
        const by = (rows, key, value) => Object.fromEntries(rows.map((row) => [row[key], value(row)]));

        const depth = await get(`resources/queues/${queue}/depth?group=g`);
        assert.deepEqual([depth.pending, depth.processing, depth.ready, depth.partitionsPending], [4, 1, 3, 3]);
        const listed = (await get('resources/queues')).queues.find(({ name }) => name === queue);
        assert.deepEqual([listed.partitions, listed.messages.total, listed.messages.processing], [4, 8, 1]);
        const { totals } = await get(`resources/queues/${queue}`);
        assert.deepEqual([totals.total, totals.processing, totals.completed], [8, 1, 4]);
        assert.deepEqual((await get(`status/queues/${queue}`)).totals.messages, totals);
        const { partitions, total } = await get(`resources/partitions?queue=${queue}&count=true`);
        assert.deepEqual([total, by(partitions, 'name', (p) => p.messages.total)], [4, { idle: 2, behind: 3, woken: 2, fresh: 1 }]);
        assert.deepEqual(await groupsOf(queue), { g: 4 });
        for (const [status, ids] of Object.entries({ pending: ['b2', 'b3', 'f1'], processing: ['w2'], completed: ['b1', 'i1', 'i2', 'w1'] })) {
            assert.deepEqual((await get(`messages?queue=${queue}&status=${status}`)).messages.map((m) => m.transactionId).sort(), ids, status);
        }
        const why = await get(`resources/queues/${queue}/why`);
        assert.deepEqual([why.pending, why.total, why.groups[0].leases], [4, 3, 1]);
        assert.deepEqual(by(why.partitions, 'partition', (p) => [p.pending, p.head.transactionId]), { behind: [2, 'b2'], woken: [1, 'w2'], fresh: [1, 'f1'] });
    });

    it('replays dead letters from before and after the migration', async () => {
        await deadLetters(old, 'letters', ['single', 'after'], { partition: 'p' });
        const { messages, total } = await get('dlq?queue=letters');
        assert.equal(total, 3);
        await call('POST', `dlq/${messages.find((letter) => letter.transactionId === 'single').id}/replay`, {});
        const { replayed, remaining } = await call('POST', 'dlq/replay', { queue: 'letters' });
        assert.deepEqual([replayed, remaining, (await get('dlq?queue=letters')).total], [2, 0, 0]);
        const answer = await get('pop/queue/letters?consumerGroup=g&batch=10');
        assert.deepEqual(answer.messages.map((m) => m.data.t), ['single', 'before', 'after']);
    });

    it('fills a queue with maxSize, and then refuses', async () => {
        const item = (transactionId) => ({ queue: 'limited', transactionId, payload: 1 });
        const transact = (id) => old.post('/api/v1/transaction', { operations: [{ type: 'push', items: [item(id)] }] });
        await old.push('limited', ['b']);
        assert.equal((await transact('c')).json.success, true);
        for (const answer of [await old.pushItems([item('d')]), await transact('d')]) assert.deepEqual([answer.status, answer.json.code], [429, 'queue_full']);
        assert.deepEqual(await drain('limited', 'g'), { Default: ['a', 'b', 'c'] });
        await old.push('limited', ['d']);
    });

    it('cannot change a protected queue', async () => {
        await old.configure('guarded', { leaseTime: 7, protected: true });
        const answer = await old.post('/api/v1/configure', { queue: 'guarded', mode: 'replace', options: { protected: false } });
        assert.deepEqual([answer.status, answer.json.options.leaseTime, answer.json.options.protected], [200, 7, true]);
        assert.match(answer.headers['queen-warning'], /is protected and was not changed/);
    });

    it('clears a queue', async () => {
        const queue = await writeAfter('cleared');
        assert.equal((await call('DELETE', `queues/${queue}/clear`)).cleared, 8);
        assert.equal(await pending(queue, 'g'), 0);
        for (const group of ['g', 'late']) assert.deepEqual(await drain(queue, group), {});
        await old.push(queue, ['i3'], 'idle');
        for (const group of ['g', 'late']) assert.deepEqual(await drain(queue, group), { idle: ['i3'] });
    });

    it('deletes a group, which then starts anew', async () => {
        const queue = await writeAfter('ungrouped');
        assert.deepEqual(await drain(queue, 'other'), ALL);
        assert.equal((await call('DELETE', `consumer-groups/g/queues/${queue}`)).deletedPartitions, 4);
        assert.deepEqual(await groupsOf(queue), { other: 0 });
        assert.deepEqual(await drain(queue, 'g'), ALL);
        assert.deepEqual(await drain(queue, 'other'), {});
    });

    it('deletes a queue, whose name can be used again', async () => {
        const queue = await writeAfter('deleted');
        assert.equal((await call('DELETE', `resources/queues/${queue}`)).existed, true);
        assert.equal((await old.get(`/api/v1/resources/queues/${queue}`)).status, 404);
        assert.deepEqual(await groupsOf(queue), {});
        await old.push(queue, ['i1'], 'idle');
        assert.equal((await get(`resources/partitions?queue=${queue}&count=true`)).total, 1);
        assert.deepEqual(await drain(queue, 'g'), { idle: ['i1'] });
    });

    describe('beside a current host', () => {
        const group = { consumerGroup: 'g', leaseSeconds: 3600 };
        const WAIT = { wait: true, timeout: 60000 };
        let current;
        const callCurrent = (method, target, body) => call(method, target, body, current);

        /* Three partitions with two messages each. The old host has served the group before, so it takes its fast paths. */
        async function busyQueue(queue) {
            for (const id of ['first', 'second']) {
                await old.push(queue, [id], 'a');
                await drain(queue, 'g');
            }
            for (const partition of ['a', 'b', 'c']) await old.push(queue, [`${partition}1`, `${partition}2`], partition);
            return queue;
        }

        /* The server chooses the partitions. */
        async function take(host, queue, count, parameters) {
            const { json } = await host.pop(queue, { ...group, ...WAIT, batch: 10, ...parameters });
            assert.equal(json.messages.length, count);
            return new Batch(host, json);
        }

        async function assertHeld(queue) {
            await old.configure(queue);
            await old.configure(queue, { leaseTime: 300 }, { mode: 'replace' });
            for (const parameters of [{ batch: 1 }, { batch: 10 }, { partitions: 3 }, { autoAck: true }]) await old.nothing(queue, { ...group, ...parameters });
            assert.equal((await old.popPartition(queue, 'c', group)).status, 204);
        }

        before(async () => {
            current = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl() } }));
        });

        after(async () => {
            current?.close();
            await current?.instance.stop();
        });

        for (const [what, setPaused] of Object.entries({
            queue: (queue, paused) => current.configure(queue, { paused }),
            group: (queue, paused) => callCurrent('POST', `consumer-groups/g/queues/${queue}/${paused ? 'pause' : 'resume'}`),
        })) {
            it(`obeys and keeps the pause of a ${what}`, async () => {
                const queue = await busyQueue(`paused-${what}`);
                await setPaused(queue, true);
                const poll = old.pop(queue, { ...group, ...WAIT });
                await assertHeld(queue);
                await old.push(queue, ['d1'], 'd');
                assert.equal((await get(`resources/queues/${queue}/depth?group=g`)).processing, 0);
                await setPaused(queue, false);
                assert.equal((await poll).status, 200);
            });
        }

        for (const profile of [undefined, 'jobs']) {
            it(`shares waiting consumers with it in ${profile ? 'a job' : 'an ordered'} queue, whichever host pushes or acks`, async (t) => {
                const queue = `shared-${profile}`;
                await current.configure(queue, { profile });
                const done = consume(t, queue, [[old, current], [current, old], [current, current]].map(([queen, acker]) => ({ queen, acker, parameters: { autopilot: true } })));
                for (let n = 0; n < 30; n++) {
                    await [old, current][n % 2].push(queue, [`m${n}`]);
                    if (n % 3 === 2) await until(() => done() === n + 1, `${n + 1} acks`);
                }
                assert.equal(await pending(queue, 'g'), 0);
            });
        }

        it('obeys and keeps maxConcurrency', async () => {
            const queue = await busyQueue('capped');
            await current.configure(queue, { maxConcurrency: 2 });
            const batch = await take(current, queue, 2);
            await take(old, queue, 2, { partitions: 3 });
            await assertHeld(queue);
            await batch.complete();
            await take(old, queue, 2);
        });

        it('obeys and keeps rateLimit', async () => {
            const queue = await busyQueue('throttled');
            await current.configure(queue, { rateLimit: { messages: 3, perSeconds: 3600 } });
            await take(current, queue, 2);
            await take(old, queue, 1);
            await assertHeld(queue);
            await current.nothing(queue, group);
        });

        it('receives each tick of a schedule once', async () => {
            await old.configure('ticks', { dedupWindowSeconds: 0 });
            await schedules.put(current, 'ticks', 'k');
            const seconds = [1, 2];
            for (const second of seconds) {
                await schedules.makeDue(current.instance, 'ticks', second);
                await schedules.fired(current, 'ticks', 'k', second);
            }
            assert.deepEqual(await drain('ticks', 'g'), { Default: seconds.map((second) => `k@${schedules.past(second)}`) });
        });

        it('finds the queue of a schedule that it has stored before the migration', async () => {
            assert.equal((await get('resources/queues/only.scheduled/why')).schedules.count, 1);
            const { namespace, options } = await call('POST', 'configure', { queue: 'only.scheduled', mode: 'create' });
            assert.deepEqual([namespace, options.leaseTime], ['only', 300]);
        });

        it('leaves alone a paused schedule, and one that it cannot parse', async () => {
            const queue = 'mixed', keepers = current.instance.pids().keeper;
            await schedules.put(current, queue, 'last day', { cron: '0 0 L 2 ?', payload: 1 });
            // That release knows today's grammar, so this schedule is marked as one of a later grammar.
            const shiftSyntax = (by) => old.instance.psql(`update queen.schedules set cron_syntax = cron_syntax + ${by} where key = 'last day'`);
            await shiftSyntax(1);
            for (const key of ['paused', 'plain']) await schedules.put(current, queue, key);
            await schedules.act(current, queue, 'paused', 'pause');
            await schedules.put(old, queue, 'paused', { everySeconds: schedules.NEVER, payload: 2 });
            signal(keepers, 'SIGSTOP');
            try {
                for (const second of [1, 2]) {
                    await schedules.makeDue(current.instance, queue, second);
                    await schedules.fired(old, queue, 'plain', second);
                }
                assert.deepEqual((await get(`schedules/${queue}`)).schedules.slice(0, 2).map((s) => [s.lastFiredAt, s.attempts]), [[null, 0], [null, 0]]);
                assert.equal(await old.instance.psql('select wait_us is null from queen.schedules_next_v1(null, 0, true)'), 't');
                await shiftSyntax(-1);
            } finally {
                signal(keepers, 'SIGCONT');
            }
            assert.match((await schedules.untilSchedule(current, queue, 'last day', (s) => s.lastFiredAt)).next[0], /-02-2[89]T/);
            assert.equal((await schedules.show(current, queue, 'paused')).paused, true);
        });

        it('deletes the schedules of a queue with it', async () => {
            await old.configure('unscheduled');
            await schedules.put(current, 'unscheduled', 'k');
            await call('DELETE', 'resources/queues/unscheduled');
            assert.deepEqual((await callCurrent('GET', 'schedules/unscheduled')).schedules, []);
        });
    });

    it('calls no function that is gone or ambiguous', () => {
        for (const program of ['worker', 'flusher', 'keeper']) assert.doesNotMatch(old.instance.log(program), /does not exist|is not unique/);
    });
});
