// A bounded load whose every step is recorded, and the promises that must hold whatever is killed under it.
//
// Each producer owns its partitions and pushes 0, 1, 2, ... to each, one request at a time, repeating a
// request that was not answered with 201 under the same transaction ids: so what is stored must be exactly
// 0..n-1 in order. Consumers repeat an ack whose outcome they do not know. Each has one of the STYLES.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Client } from '../../lib/http.mjs';
import { sleep, until } from '../../lib/wait.mjs';

/* Short, so that a batch whose consumer never heard of it comes back soon. */
const LEASE_SECONDS = 3;
export const GROUP = 'chaos';
/* The single consumers are so many that some follow each other's acks. */
const STYLES = [{ batch: 50, partitions: 2 }, { batch: 1 }, { batch: 50, partitions: 2 }, { batch: 1 }, { batch: 4, each: true }, { batch: 1 }];

export class Load {
    /* others: further hosts on the instance's database. The requests go to all in turn, as behind a balancer. */
    constructor(instance, { producers = 4, partitionsEach = 3, consumers = 12, itemsEach = 4, patienceMs = 30000, others = [] } = {}) {
        this.instance = instance;
        this.queue = `chaos-${randomBytes(6).toString('hex')}`;
        this.clients = [instance, ...others].map(({ url }) => new Client(url, { timeoutMs: 40000 }));
        this.requests = 0;
        this.producers = producers;
        this.partitionsEach = partitionsEach;
        this.consumers = consumers;
        this.itemsEach = itemsEach;
        this.patienceMs = patienceMs; // how long finish() waits for the last delivery
        this.partitions = new Map(); // name -> {pushed, seen, acked: first seq not acknowledged by a 200}
        this.violations = [];
        this.counts = { pushes: 0, pushRepeats: 0, pops: 0, popErrors: 0, acks: 0, ackRepeats: 0, refused: 0 };
        this.pushedAt = 0; // start of the last push that got its 201
        this.ackedAt = 0; // start of the last pop whose batch got its 200
        this.producing = true;
        this.consuming = true;
        this.abandoned = false;
    }

    get client() {
        return this.clients[this.requests++ % this.clients.length];
    }

    start() {
        this.tasks = [
            ...Array.from({ length: this.producers }, (_, i) => this.produce(i)),
            ...Array.from({ length: this.consumers }, (_, i) => this.consume(STYLES[i % STYLES.length])),
        ];
    }

    partition(name) {
        if (!this.partitions.has(name)) this.partitions.set(name, { pushed: 0, seen: 0, acked: 0 });
        return this.partitions.get(name);
    }

    async produce(number) {
        const names = Array.from({ length: this.partitionsEach }, (_, i) => `p${number}-${i}`);
        while (this.producing) {
            const items = names.flatMap((name) => Array.from({ length: this.itemsEach }, (_, i) => {
                const seq = this.partition(name).pushed + i;
                return { queue: this.queue, partition: name, transactionId: `${name}:${seq}`, payload: { seq } };
            }));
            await this.pushUntilStored(items);
            for (const name of names) this.partition(name).pushed += this.itemsEach;
            await sleep(5); // the pace of the load
        }
    }

    async pushUntilStored(items) {
        while (!this.abandoned) {
            const started = Date.now();
            const answer = await this.client.push(items).catch(() => null);
            if (answer?.status === 201) {
                const results = answer.json();
                if (results.every((r) => r.status === 'queued' || r.status === 'duplicate')) {
                    this.counts.pushes++;
                    this.pushedAt = started;
                    return;
                }
            } else if (answer && answer.status < 500) {
                this.violations.push(`push answered ${answer.status} ${answer.body}`);
                return;
            }
            this.counts.pushRepeats++;
            await sleep(50); // the pace of retries
        }
    }

    async consume({ each, ...size }) {
        while (this.consuming) {
            const started = Date.now();
            const known = new Map([...this.partitions].map(([name, p]) => [name, p.acked]));
            const answer = await this.client.pop(this.queue, { consumerGroup: GROUP, ...size, wait: true, timeout: 1000, leaseSeconds: LEASE_SECONDS }).catch(() => null);
            this.counts.pops++;
            if (answer?.status === 204) continue;
            if (answer?.status !== 200) {
                if (answer && answer.status < 500) this.violations.push(`pop answered ${answer.status} ${answer.body}`);
                this.counts.popErrors++;
                await sleep(50); // the pace of retries
                continue;
            }
            const { leaseId, messages } = answer.json();
            const batches = groupBy(messages, (m) => m.partition);
            for (const [name, batch] of batches) this.check(name, batch, known.get(name) ?? 0);
            let acked = true;
            for (const part of each ? messages.map((m) => [m]) : [messages]) acked &&= await this.ackUntilKnown(leaseId, part);
            if (acked) this.ackedAt = started;
        }
    }

    check(name, batch, ackedBefore) {
        const partition = this.partition(name);
        const seqs = batch.map((m) => m.data.seq);
        if (seqs.some((seq, i) => seq !== seqs[0] + i)) this.violations.push(`${name}: order within a batch: ${seqs}`);
        if (seqs[0] < ackedBefore) this.violations.push(`${name}: ${seqs[0]} delivered again; everything below ${ackedBefore} had its 200 before the pop was sent`);
        if (seqs[0] > partition.seen) this.violations.push(`${name}: ${seqs[0]} delivered before ${partition.seen}`);
        partition.seen = Math.max(partition.seen, seqs.at(-1) + 1);
    }

    async ackUntilKnown(leaseId, messages) {
        const batches = groupBy(messages, (m) => m.partition);
        const items = messages.map((m) => ({ transactionId: m.transactionId, partitionId: m.partitionId, leaseId, status: 'completed' }));
        while (!this.abandoned) {
            const answer = await this.client.ack(items, GROUP).catch(() => null);
            if (answer?.status === 200) {
                const results = answer.json();
                let all = true;
                for (const [name, batch] of batches) {
                    const failed = results.filter((r) => !r.success && batch.some((m) => m.transactionId === r.transactionId));
                    if (failed.length === 0) this.partition(name).acked = Math.max(this.partition(name).acked, batch.at(-1).data.seq + 1);
                    else {
                        all = false;
                        this.counts.refused++; // the lease expired meanwhile, or the flush failed: it redelivers
                    }
                }
                this.counts.acks++;
                return all;
            }
            if (answer && answer.status < 500) {
                this.violations.push(`ack answered ${answer.status} ${answer.body}`);
                return false;
            }
            this.counts.ackRepeats++;
            await sleep(50); // the pace of retries
        }
    }

    /* Waits until a push and a whole pop and ack, both begun after `since`, have succeeded. */
    async servesAgain(since, withinMs = 120000) {
        await until(() => this.pushedAt > since && this.ackedAt > since,
            () => `serving after the kill: last push ${this.pushedAt - since} ms, last ack ${this.ackedAt - since} ms; ${JSON.stringify(this.counts)}`,
            since + withinMs - Date.now());
        return Math.max(this.pushedAt, this.ackedAt) - since;
    }

    didSomething() {
        return this.counts.pushes > 20 && this.counts.acks > 20;
    }

    /* Ends the load: what was pushed must all be delivered, and acknowledged. */
    async finish() {
        this.producing = false;
        await Promise.all(this.tasks.slice(0, this.producers));
        const open = () => [...this.partitions].filter(([, p]) => p.seen < p.pushed);
        const deadline = Date.now() + this.patienceMs;
        const drained = async () => open().length === 0 && (await this.behind()) === '0';
        await until(() => Date.now() > deadline || drained(), 'the last delivery', Infinity);
        this.consuming = false;
        await Promise.all(this.tasks);
        for (const client of this.clients) client.close();
        assert.equal(this.violations.length, 0, `${this.violations.length} violations: ${this.violations.slice(0, 5).join('; ')}; ${JSON.stringify(this.counts)}`);
        assert.equal(open().length, 0, `pushed with a 201 and never delivered: ${JSON.stringify(open())}`);
        await this.checkStored();
        assert.ok(this.didSomething(), `the load did something: ${JSON.stringify(this.counts)}`);
        return this.counts;
    }

    /* Ends the load of a test that has failed before finish(). It would otherwise retry for ever. */
    abandon() {
        this.producing = false;
        this.consuming = false;
        this.abandoned = true;
        for (const client of this.clients) client.close();
    }

    /* Partitions whose cursor has not reached the end. */
    behind() {
        return this.instance.psql(`select count(*) from queen.log_consumers c join queen.log_partitions p on p.id = c.partition_id
            join queen.queues q on q.id = p.queue_id where q.name = '${this.queue}' and c.consumer_group = '${GROUP}' and c.committed < p.last_offset`);
    }

    /* Every message is stored once: offsets are gapless, so their number is the number of messages. */
    async checkStored() {
        const rows = await this.instance.psql(`select p.name, p.last_offset + 1 from queen.log_partitions p
            join queen.queues q on q.id = p.queue_id where q.name = '${this.queue}' order by 1`);
        const stored = Object.fromEntries(rows.split('\n').map((line) => line.split('|')).map(([name, n]) => [name, Number(n)]));
        assert.deepEqual(stored, Object.fromEntries([...this.partitions].map(([name, p]) => [name, p.pushed]).sort()));
    }
}

export function groupBy(list, key) {
    const groups = new Map();
    for (const item of list) {
        if (!groups.has(key(item))) groups.set(key(item), []);
        groups.get(key(item)).push(item);
    }
    return groups;
}
