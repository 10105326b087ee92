// Producers share partitions, so that the workers take turns (app/shm/turn.h), and workers are killed and frozen at
// any moment of theirs: all go on, and every message is stored once, in its producer's order, under the id it was told.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Client } from '../lib/http.mjs';
import { startInstance } from '../lib/instance.mjs';
import { sized } from '../lib/soak.mjs';
import { sleep, until } from '../lib/wait.mjs';

const QUEUE = 'shared';
const PARTITIONS = ['a', 'b'];
const PRODUCERS = 6;
const STRIKES = sized(6, 12);

let instance;
before(async () => {
    instance = await startInstance({ workers: 3, defaultPause: true });
});
after(async () => {
    await instance?.stop();
});

class Producer {
    constructor(number) {
        this.number = number;
        this.client = new Client(instance.url);
        this.rounds = 0;
        this.told = new Map(); // "partition transactionId" -> message id
    }

    /* Two messages of its own to each partition, and one that all producers push at about the same time. */
    async push() {
        const names = [`${this.number}:${2 * this.rounds}`, `all:${this.rounds}`, `${this.number}:${2 * this.rounds + 1}`];
        const items = PARTITIONS.flatMap((partition) => names.map((transactionId) => ({ queue: QUEUE, partition, transactionId, payload: 1 })));
        let results = [];
        while (results.length === 0 || results.some((r) => r.status === 'failed')) {
            const answer = await this.client.push(items).catch(() => null);
            if (answer?.status === 201) results = answer.json();
            else assert.ok(!answer || answer.status >= 500, `push answered ${answer?.status}`);
        }
        results.forEach((r, i) => this.told.set(`${items[i].partition} ${r.transaction_id}`, r.message_id));
        this.rounds++;
    }
}

async function stored(client, partition) {
    const messages = [];
    for (;;) {
        const answer = await client.request('GET', `/api/v1/pop/queue/${QUEUE}/partition/${partition}?autoAck=true&batch=10000`);
        if (answer.status === 204) return messages;
        assert.equal(answer.status, 200);
        messages.push(...answer.json().messages);
    }
}

it('workers that are killed or frozen in their turn', async (t) => {
    const producers = Array.from({ length: PRODUCERS }, (_, i) => new Producer(i));
    let going = true;
    const pushing = producers.map(async (p) => {
        while (going) await p.push();
    });
    for (let strike = 0; strike < STRIKES; strike++) {
        const rounds = producers.map((p) => p.rounds);
        await until(() => producers.every((p, i) => p.rounds > rounds[i] + 2) && instance.pids().worker.length === 3, 'all go on');
        const { worker } = instance.pids();
        const pid = worker[strike % worker.length];
        process.kill(pid, strike % 2 === 0 ? 'SIGKILL' : 'SIGSTOP');
        await sleep(100); // how long a worker stays frozen
        if (strike % 2 === 1) process.kill(pid, 'SIGCONT');
    }
    going = false;
    await Promise.all(pushing);

    const common = Math.max(...producers.map((p) => p.rounds));
    for (const partition of PARTITIONS) {
        const messages = await stored(producers[0].client, partition);
        const of = (who) => messages.map((m) => m.transactionId.split(':')).filter(([w]) => w === who).map(([, n]) => Number(n));
        for (const p of producers) {
            assert.deepEqual(of(String(p.number)), Array.from({ length: 2 * p.rounds }, (_, i) => i), `${partition}: those of producer ${p.number}`);
            for (const m of messages) assert.equal(p.told.get(`${partition} ${m.transactionId}`) ?? m.id, m.id, `${partition} ${m.transactionId}`);
        }
        assert.deepEqual(of('all').sort((x, y) => x - y), Array.from({ length: common }, (_, i) => i), `${partition}: those of all`);
    }
    t.diagnostic(`rounds: ${producers.map((p) => p.rounds)}`);
    for (const p of producers) p.client.close();
});
