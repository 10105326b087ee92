// The recorded load of tests/chaos across two hosts, with transactions and without deduplication.
//
// Producers never repeat a request, so a message that is stored twice was doubled by the broker. Every second
// producer and every second ack use a transaction that also increments a counter. At the end the counter must
// equal the number of successful transactions.
import assert from 'node:assert/strict';
import { GROUP, groupBy, Load } from '../../chaos/lib/load.mjs';
import { AS_LAST_RESORT } from '../../lib/far_host.mjs';
import { Client } from '../../lib/http.mjs';
import { sleep } from '../../lib/wait.mjs';

export const PATIENCE_MS = 120000;
const PRODUCER_PAUSE_MS = 40;

export class StrictLoad extends Load {
    /* Pushes and transactions go to one host, pops and plain acks to the other. */
    constructor(producing, consuming) {
        super(consuming, { producers: 2, partitionsEach: 2, consumers: 2, patienceMs: PATIENCE_MS });
        this.writer = new Client(producing.url, { timeoutMs: PATIENCE_MS });
        this.ackTurn = 0;
        Object.assign(this.counts, { transactions: 0, buffered: 0 });
    }

    async configure() {
        const answer = await this.writer.request('POST', '/api/v1/configure', { queue: this.queue, options: { dedupWindowSeconds: 0, retryLimit: 1000 } });
        assert.equal(answer.status, 200);
    }

    /* The body of the answer; anything but the expected status is a violation. The push may be spooled, since it has only this host. */
    async send(route, body, status) {
        const answer = await this.writer.request('POST', route, body, AS_LAST_RESORT.headers).catch((error) => ({ body: error.message }));
        if (answer.status === status) return answer.json();
        this.violations.push(`${route} answered ${answer.status} ${answer.body}`);
        return null;
    }

    async transact(operations, requiredLeases = []) {
        const kv = [{ op: 'incr', ns: 'failover', key: this.queue, delta: 1, forever: true }];
        const result = await this.send('/api/v1/transaction', { operations, requiredLeases, kv }, 200);
        if (result?.success) this.counts.transactions++;
        return result;
    }

    async pushUntilStored(items) {
        const started = Date.now();
        if (items[0].partition.startsWith('p1')) {
            const result = await this.transact(items.map((item) => ({ type: 'push', ...item })));
            if (!result?.success) this.violations.push(`transaction: ${JSON.stringify(result)}`);
        } else {
            for (const { status } of (await this.send('/api/v1/push', { items }, 201)) ?? []) {
                if (status === 'queued') this.pushedAt = started;
                else if (status === 'buffered') this.counts.buffered++;
                else this.violations.push(`push: ${status}`);
            }
        }
        this.counts.pushes++;
        await sleep(PRODUCER_PAUSE_MS);
    }

    async ackUntilKnown(leaseId, messages) {
        if (this.ackTurn++ % 2 === 0) return super.ackUntilKnown(leaseId, messages);
        const result = await this.transact(messages.map(({ transactionId, partitionId }) => ({ type: 'ack', transactionId, partitionId, consumerGroup: GROUP })), [leaseId]);
        if (!result?.success) {
            this.counts.refused++; // the lease ended during the failover
            return false;
        }
        for (const [name, batch] of groupBy(messages, (m) => m.partition)) this.partition(name).acked = Math.max(this.partition(name).acked, batch.at(-1).data.seq + 1);
        this.counts.acks++;
        return true;
    }

    async checkStored() {
        await super.checkStored();
        const counter = await this.instance.psql(`select value from queen.kv where namespace = 'failover' and key = '${this.queue}'`);
        assert.equal(Number(counter), this.counts.transactions, 'each successful transaction was applied once, and no other');
    }

    /* On a cluster that commits nothing, consumers would repeat their acks for ever. */
    finish() {
        const deadline = setTimeout(() => this.abort(), 2 * PATIENCE_MS);
        return super.finish().finally(() => clearTimeout(deadline));
    }

    /* Ends the load without checking it. */
    abort() {
        this.producing = this.consuming = false;
        this.client.ack = async () => ({ status: 499, body: 'aborted' }); // ends the loop that repeats an ack
        this.client.close();
        this.writer.close();
    }
}
