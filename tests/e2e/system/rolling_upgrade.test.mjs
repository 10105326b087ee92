// An upgrade from this build to a later one whose schema still serves it. refused_upgrade.test.mjs has one that does not.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { buildNext, reloadWith } from '../../lib/internals/next_build.mjs';
import { Batch, Queen, sleep, until } from '../../lib/queen.mjs';

const LEASE_SECONDS = 3; // a pop that is answered 503 may have left a lease

let first, next;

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
        const answer = await this.#send(() => first.pushItems([{ queue, partition, transactionId, payload: n }]));
        assert.match(answer.json[0].status, answer.repeated ? /^(queued|duplicate|buffered)$/ : /^(queued|buffered)$/);
        this.#note(this.pushed, queue, partition, transactionId);
        await sleep(15); // the pace of the load
    }

    async #consume(queue, consumerGroup, parameters, settle) {
        const started = Date.now();
        const answer = await this.#send(() => first.pop(queue, { consumerGroup, leaseSeconds: LEASE_SECONDS, wait: true, timeout: 200, ...parameters }));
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
        return this.#send(() => first.ackBatch(this.#acks(batch), batch.consumerGroup));
    }

    #forward(batch) {
        const items = batch.messages.map(({ partition, transactionId, data }) => ({ queue: 'results', partition, transactionId, payload: data }));
        const operations = [...this.#acks(batch).map((ack) => ({ type: 'ack', ...ack })), { type: 'push', items }];
        return this.#send(() => first.post('/api/v1/transaction', { operations, requiredLeases: [batch.leaseId] }));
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
    for (let answer; (answer = await first.pop(queue, { consumerGroup, batch: 10, ...parameters })).status !== 204;) {
        assert.equal(answer.status, 200, answer.text);
        for (const m of answer.json.messages) (ids[m.partition] ??= []).push(m.transactionId);
        await new Batch(first, answer.json).complete();
    }
    return ids;
}

/* The reload's migration is kept from the functions until it has given way to the calls, so that it must try again. */
async function reloadSlowly(instance) {
    const resume = await hold(first.instance, 'lock table queen.function_files');
    const waits = async () => await first.instance.psql(`select count(*) from pg_stat_activity where application_name = 'queenctl' and query ~ 'virtualtransaction'`) === '1';
    const reloaded = reloadWith(instance, next);
    await Promise.race([reloaded, until(waits, 'the migration gives way', 120000)]).finally(resume);
    assert.match(await reloaded, /^reloaded/m);
}

const pending = async (queue, group) => (await first.get(`/api/v1/resources/queues/${queue}/depth?group=${group}`)).json.pending;
const revisions = () => first.instance.psql(`select string_agg(distinct substring(application_name from ' r(\\d+) '), ' ') from pg_stat_activity`);

describe('a rolling upgrade', () => {
    let second;

    before(async () => {
        next = await buildNext({ compatible: true });
        first = new Queen(await startInstance());
        second = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: `host=${first.instance.runDir}/postgres user=queen dbname=queen` } });
    }, { timeout: 600000 });

    after(async () => {
        first?.close();
        await second?.stop();
        await first?.instance.stop();
        next?.remove();
    });

    it('delivers every push to each group in order, while one host after the other is reloaded', async (t) => {
        await first.pushItems(Array.from({ length: 200 }, (_, n) => ({ queue: 'orders', partition: `idle-${n}`, payload: n })));
        for (const group of ['billing', 'audit']) await drain('orders', group, { batch: 200, partitions: 50 });
        await first.configure('bounded', { maxSize: 1000000 });
        const { nginx } = first.instance.pids();

        const load = new Load();
        t.after(() => load.stop());
        await load.advance(20);
        await reloadSlowly(second);
        assert.equal(await first.instance.psql('select queen.added_later_v1() from queen.added_later'), '1');
        await load.advance(20);
        assert.equal(await revisions(), `${next.revision - 1} ${next.revision}`);
        assert.match(await reloadWith(first.instance, next), /^reloaded/m);
        await load.advance(20);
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
        await until(async () => await revisions() === `${next.revision}`, 'the old programs end');
        assert.equal(first.instance.pids().nginx[0], nginx[0], 'the host was restarted');
    });

    it('lets a host go back, which leaves the newer functions in place', async (t) => {
        await second.down();
        await second.up();
        const back = new Queen(second);
        t.after(() => back.close());
        await back.push('back', ['a']);
        await (await first.take('back', ['a'], {}, { waitMs: 30000 })).complete();
        assert.equal(await first.instance.psql('select queen.added_later_v1()'), '1');
    });
});
