// A seeded random walk over a job queue. Jobs have no order, so the model predicts no delivery. It knows which jobs each
// group may receive, and what each ack makes of them.
import assert from 'node:assert/strict';
import { signal } from '../instance.mjs';
import { random } from '../random.mjs';
import { until } from '../wait.mjs';

const GROUPS = ['a', 'b', 'c'];
const RETRY_LIMIT = 2;
const DELAY_SECONDS = 0.05;
const WEIGHTS = { push: 20, pushAgain: 5, pop: 45, settle: 45, abandon: 3, replay: 5, respread: 0.2, kill: 0.7 };
const OUTCOMES = ['completed', 'completed', 'completed', 'failed', 'failed', 'failed', 'retry', 'dlq'];

export const JOB_CASES = ['delayed push', 'duplicate', 'retry delivered', 'postponed', 'retries used up', 'replayed', 'several nacks',
    'transaction', 'killed during an ack'];

class JobWalk {
    pushed = [];
    jobs = new Map(); // by group and id
    leases = [];
    seen = new Set();
    spreads = 0;

    constructor(hosts, seed) {
        Object.assign(this, { hosts, random: random(seed), queue: `jobs-${seed}` });
    }

    /* Repeats a request that a kill has interrupted. */
    async call(method, target, body) {
        const host = this.random.pick(this.hosts);
        return until(async () => {
            const answer = await (method === 'GET' ? host.get(`/api/v1${target}`) : host.post(`/api/v1${target}`, body));
            if (answer.status >= 500) return null;
            assert.ok(answer.status < 300, `${target}: ${answer.text}`);
            return answer;
        }, `${target} is answered`);
    }

    job(group, id) {
        return this.jobs.get(`${group} ${id}`);
    }

    async start() {
        await this.call('POST', '/configure', { queue: this.queue,
            options: { profile: 'jobs', spread: 4, retryDelay: 5, retryBackoff: 2, retryLimit: RETRY_LIMIT, maxDeliveries: 0 } });
    }

    async push() {
        const items = Array.from({ length: 1 + this.random.below(4) }, (_, i) => {
            const id = `job-${this.pushed.length + i}`;
            return { queue: this.queue, transactionId: id, payload: { id }, ...(this.random.chance(0.2) && { partition: 'named' }),
                ...(this.random.chance(0.2) && { delaySeconds: DELAY_SECONDS }) };
        });
        for (const item of items) {
            const notBefore = Date.now() + 1000 * (item.delaySeconds ?? 0);
            for (const group of GROUPS) this.jobs.set(`${group} ${item.transactionId}`, { state: 'pending', failures: 0, asides: 0, notBefore });
            this.pushed.push({ item, spreads: this.spreads });
            if (item.delaySeconds) this.seen.add('delayed push');
        }
        if (this.random.chance(0.3)) assert.ok((await this.call('POST', '/transaction', { operations: [{ type: 'push', items }] })).json.success);
        else await this.call('POST', '/push', { items });
    }

    async pushAgain() {
        const { item, spreads } = this.random.pick(this.pushed) ?? {};
        if (spreads !== this.spreads) return;
        assert.equal((await this.call('POST', '/push', { items: [item] })).json[0].status, 'duplicate');
        this.seen.add('duplicate');
    }

    async respread() {
        await this.call('POST', '/configure', { queue: this.queue, options: { spread: 1 + this.random.below(8) } });
        this.spreads++;
    }

    async pop(group = this.random.pick(GROUPS)) {
        const size = this.random.pick(['batch=1', 'batch=5', 'batch=10&partitions=3', 'autopilot=true']);
        const answer = await this.call('GET', `/pop/queue/${this.queue}?consumerGroup=${group}&subscriptionMode=all&${size}`);
        const batches = new Map();
        for (const message of answer.status === 200 ? answer.json.messages : []) {
            const job = this.job(group, message.data.id), what = `${message.data.id} in ${group}`;
            assert.deepEqual([job.state, message.lastError], ['pending', job.error], what);
            assert.ok(message.deliveryAttempt > job.asides, `the attempt of ${what}`);
            assert.ok(Date.now() >= job.notBefore, `${what} is early`);
            if (job.asides > 0) this.seen.add('retry delivered');
            job.state = 'leased';
            batches.set(message.partitionId, [...batches.get(message.partitionId) ?? [], message]);
        }
        this.leases.push(...batches.values());
    }

    takeLease() {
        return this.leases.splice(this.random.below(this.leases.length || 1), 1)[0] ?? [];
    }

    /* The ack of a message, which is also applied to the model. */
    outcome({ data, transactionId, partitionId, leaseId, consumerGroup }, status) {
        const job = this.job(consumerGroup, data.id), ack = { transactionId, partitionId, leaseId, consumerGroup, status };
        const usedUp = status === 'failed' && job.failures === RETRY_LIMIT;
        job.state = status === 'completed' ? 'completed' : status === 'dlq' || usedUp ? 'dead' : 'pending';
        if (usedUp) this.seen.add('retries used up');
        if (job.state !== 'pending') return ack;
        job.asides++;
        if (status === 'failed') job.error = ack.error = `failure ${++job.failures} in ${consumerGroup}`;
        if (status === 'retry' || this.random.chance(0.2)) {
            ack.delaySeconds = DELAY_SECONDS;
            job.notBefore = Date.now() + 1000 * DELAY_SECONDS;
            this.seen.add('postponed');
        }
        return ack;
    }

    async settle(meanwhile) {
        const batch = this.takeLease();
        if (batch.length === 0) return;
        const acks = batch.splice(0, 1 + this.random.below(batch.length)).map((m) => this.outcome(m, this.random.pick(OUTCOMES)));
        const nacks = acks.filter(({ status }) => status !== 'completed').length;
        if (nacks > 1) this.seen.add('several nacks');
        if (nacks > 0) this.giveBack(batch);
        else if (batch.length > 0) this.leases.push(batch);
        if (!meanwhile && this.random.chance(0.3)) {
            const { json } = await this.call('POST', '/transaction', { operations: acks.map((ack) => ({ type: 'ack', ...ack })) });
            assert.ok(json.success, json.error);
            this.seen.add('transaction');
            return;
        }
        const send = () => this.call('POST', '/ack/batch', { consumerGroup: acks[0].consumerGroup, acknowledgments: acks });
        const [{ json }] = await Promise.all([send(), meanwhile?.()]);
        assert.deepEqual(json.filter((result) => !result.success), []);
        if (this.random.chance(0.2)) await send();
    }

    giveBack(batch) {
        for (const { consumerGroup, data } of batch) this.job(consumerGroup, data.id).state = 'pending';
    }

    async abandon() {
        const batch = this.takeLease();
        if (batch.length === 0) return;
        await this.hosts[0].instance.psql(`update queen.log_consumers set lease_expires_at = now() - interval '1 ms'
            where partition_id = '${batch[0].partitionId}' and worker_id = '${batch[0].leaseId}'`);
        this.giveBack(batch);
    }

    async letters() {
        return (await this.call('GET', `/dlq?queue=${this.queue}&limit=1000`)).json.messages;
    }

    async replay() {
        const letters = (await this.letters()).sort((x, y) => (x.data.id + x.consumerGroup).localeCompare(y.data.id + y.consumerGroup));
        const letter = letters[this.random.below(letters.length || 1)];
        if (!letter) return;
        const job = this.job(letter.consumerGroup, letter.data.id);
        assert.equal(job.state, 'dead');
        await this.call('POST', `/dlq/${letter.id}/replay`, { onlyFailedGroup: true });
        Object.assign(job, { state: 'pending', failures: 0, asides: 0, error: undefined });
        this.seen.add('replayed');
    }

    async kill() {
        if (this.leases.length === 0) return;
        const running = () => this.hosts.flatMap(({ instance }) => ['worker', 'keeper'].flatMap((kind) => instance.pids()[kind]));
        const killed = running(), pauseMs = this.random.below(5);
        await this.settle(() => new Promise((resolve) => setTimeout(() => resolve(signal(killed, 'SIGKILL')), pauseMs)));
        await until(() => running().filter((pid) => !killed.includes(pid)).length === killed.length, 'the killed processes are replaced');
        this.seen.add('killed during an ack');
    }

    async step() {
        let roll = this.random.below(1000000) / 1000000 * Object.values(WEIGHTS).reduce((sum, weight) => sum + weight);
        await this[Object.keys(WEIGHTS).find((name) => (roll -= WEIGHTS[name]) < 0)]();
    }

    async finish() {
        const inState = (...states) => [...this.jobs].filter(([, job]) => states.includes(job.state)).map(([key]) => key).sort();
        await until(async () => {
            for (const group of GROUPS) {
                for (await this.pop(group); this.leases.length > 0; await this.pop(group)) while (this.leases.length > 0) await this.settle();
            }
            return inState('pending', 'leased').length === 0;
        }, 'every job is completed or dead in each group');
        assert.deepEqual((await this.letters()).map((l) => `${l.consumerGroup} ${l.data.id}`).sort(), inState('dead'));
        assert.equal((await this.call('GET', `/resources/queues/${this.queue}/depth`)).json.pending, 0);
    }
}

/* Resolves to the cases that occurred. */
export async function walkJobs(hosts, seed, steps) {
    const walk = new JobWalk(hosts, seed);
    await walk.start();
    for (let step = 0; step < steps; step++) await walk.step();
    await walk.finish();
    return walk.seen;
}
