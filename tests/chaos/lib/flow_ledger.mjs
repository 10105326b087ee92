// A seeded load of jobs in flows, and the ledger of what its clients have sent and received.
// A job cannot have ended before the call that ends it was first sent. The checks use only that bound, so they hold at any speed.
import assert from 'node:assert/strict';
import { ackOf, wide } from '../../lib/jobs.mjs';
import { query, QUEUE_MODE } from '../../lib/queen.mjs';
import { until } from '../../lib/wait.mjs';

export const QUEUES = ['with-history', 'without-history'];
export const PATIENCE_MS = 120000;

const JOBS_IN_KEY = 25;
const COMPLETING = [...Array(12).fill('completes'), 'fails once', 'is postponed', 'loses its consumer'];
const FAILING = ['dies', 'is cancelled early', 'is cancelled while it runs'];
// The flow of a key's members. Its last job has `after`.
const SHAPES = [{ concurrency: 1 }, {}, { concurrency: 3 }, { concurrency: 4, cooldownSeconds: 0.5 }, { concurrency: 8 }, {}, { after: 'ended' }];

const fails = ({ fate }) => FAILING.includes(fate);
const itemOf = ({ queue, id, flow }) => ({ queue, transactionId: id, payload: id, flow });

/* In a key without a limit, the first member adds the second while it runs. */
function planKey(rng, index) {
    const name = `key-${index}`, shape = SHAPES[index % SHAPES.length], fates = index % 3 === 0 ? COMPLETING : [...COMPLETING, ...FAILING];
    const key = { name, ...shape, jobs: [] };
    for (let i = 0; i < JOBS_IN_KEY; i++) {
        key.jobs.push({ key, id: `${name}-${i}`, queue: rng.pick(QUEUES), flow: { key: name, ...shape }, fate: rng.pick(fates), deliveries: 0, endSentAt: Infinity });
    }
    const [first, second] = key.jobs, last = key.jobs.at(-1);
    if (!shape.concurrency && !shape.after) Object.assign(first, { fate: 'completes', child: Object.assign(second, { fate: 'fails once', isChild: true }) });
    Object.assign(last, { fate: 'completes', flow: { key: name, after: index % 2 === 0 ? 'completed' : 'ended' } });
    last.isBlocked = last.flow.after === 'completed' && key.jobs.some(fails);
    return key;
}

export class FlowLedger {
    ended = new Set(); // the jobs whose end the broker has confirmed
    repeats = 0; // of requests
    #error = null;
    #clients = [];
    #stopped = false;

    constructor(hosts, rng, keyCount) {
        Object.assign(this, { hosts, rng, keys: Array.from({ length: keyCount }, (_, i) => planKey(rng, i)) });
        this.jobs = new Map(this.keys.flatMap(({ jobs }) => jobs).map((job) => [job.id, job]));
    }

    /* The jobs that have yet to end. */
    get owed() {
        return [...this.jobs.values()].filter((job) => !job.isBlocked && !this.ended.has(job));
    }

    /* Repeats a request, on any host, until one has served it. */
    async call(method, path, body) {
        let answer;
        await until(async () => {
            answer = await this.rng.pick(this.hosts).request(method, `/api/v1${path}`, { body: JSON.stringify(body) }).catch((error) => ({ text: error.message }));
            if (answer.status < 500 && answer.status !== 429) return true;
            this.repeats++;
            return false;
        }, () => `${path} is served: ${answer.text}`, PATIENCE_MS);
        assert.ok(answer.status < 300, `${path}: ${answer.status} ${answer.text}`);
        return answer.status === 204 ? null : answer.json;
    }

    /* Waits for a condition, unless a client has found a fault. */
    until(condition, what) {
        return until(() => {
            if (this.#error) throw this.#error;
            return condition();
        }, what, PATIENCE_MS);
    }

    startConsumers(perQueue) {
        for (const queue of QUEUES) for (let i = 0; i < perQueue; i++) this.#start(this.#consume(queue));
    }

    startProducers(keys) {
        for (const key of keys) this.#start(this.#produce(key));
    }

    async stop() {
        this.#stopped = true;
        await Promise.all(this.#clients);
        if (this.#error) throw this.#error;
    }

    /* What the route of a key must show at the end. */
    static remainsOf({ jobs }) {
        return { held: jobs.filter(({ isBlocked }) => isBlocked).length, open: 0, failed: jobs.filter(fails).map(({ id }) => id).sort() };
    }

    #start(client) {
        this.#clients.push(client.catch((error) => { this.#error ??= error; }));
    }

    async #push(jobs) {
        const results = await this.call('POST', '/push', { items: jobs.map(itemOf) });
        assert.ok(results.every(({ status }) => ['queued', 'duplicate'].includes(status)), JSON.stringify(results));
    }

    async #produce(key) {
        const jobs = key.jobs.filter(({ isChild }) => !isChild);
        while (jobs.length > 0) {
            const some = jobs.splice(0, 1 + this.rng.below(10));
            await this.#push(some);
            if (this.rng.chance(0.1)) await this.#push(some); // as after a lost answer
            for (const job of some.filter(({ fate }) => fate === 'is cancelled early')) await this.#cancel(job);
        }
    }

    async #consume(queue) {
        while (!this.#stopped) {
            const { messages } = await this.call('GET', `/pop/queue/${queue}${query({ wait: true, timeout: 1000, ...wide(8) })}`) ?? { messages: [] };
            for (const message of messages) this.#checkDelivery(this.jobs.get(message.transactionId), message);
            await Promise.all(messages.map((message) => this.#work(this.jobs.get(message.transactionId), message)));
        }
    }

    #checkDelivery(job, { offset, data }) {
        assert.deepEqual([offset, data], [job.offset ??= offset, job.id], `${job.id} was released twice, or with another payload`);
        assert.ok(!job.isBlocked, `${job.id} was released despite a failure`);
        job.deliveries++;
        const { jobs } = job.key, { after, concurrency = Infinity, cooldownSeconds = 0 } = job.flow, now = performance.now();
        const ahead = jobs.slice(0, jobs.indexOf(job)).filter(({ endSentAt, deliveries }) => endSentAt + (deliveries > 0 ? 1000 * cooldownSeconds : 0) > now);
        assert.ok(ahead.length < (after ? 1 : concurrency), `${job.id} with ${JSON.stringify(job.flow)} was released beside ${ahead.map(({ id }) => id)}`);
    }

    async #work(job, message) {
        const { fate, child } = job, isFirst = job.deliveries === 1;
        const ack = async (status, rest) => (await this.call('POST', '/ack', ackOf(message, status, rest)))[0];
        if (fate === 'is cancelled early' || (isFirst && fate === 'loses its consumer')) return;
        if (fate === 'is cancelled while it runs') await this.#cancel(job);
        else if (isFirst && fate === 'fails once') await ack('failed');
        else if (isFirst && fate === 'is postponed') await ack('retry', { delaySeconds: 1 });
        else {
            if (child) await this.#push([child]);
            job.endSentAt = Math.min(job.endSentAt, performance.now());
            if ((await ack(fate === 'dies' ? 'dlq' : 'completed')).success) this.ended.add(job);
        }
    }

    async #cancel(job) {
        job.endSentAt = Math.min(job.endSentAt, performance.now());
        await this.call('POST', `/jobs/${job.queue}/${job.id}/cancel`, { consumerGroup: QUEUE_MODE, running: true });
        this.ended.add(job);
    }
}
