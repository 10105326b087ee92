// Producers and consumers of one job queue, on any hosts. The group "flaky" fails each job twice, and "steady" fails none.
import assert from 'node:assert/strict';
import { ackOf } from './jobs.mjs';
import { sleep, until } from './wait.mjs';

/** @typedef {import('./queen.mjs').Queen} Queen */
/** @typedef {import('./queen.mjs').Answer} Answer */

const LEASE_SECONDS = 3; // a pop that is answered 503 may have left a lease
const FAILURES = 2;
const OPEN_AT_MOST = 40;

/**
 * Repeats a request after a 503.
 * @param {() => Promise<Answer>} request
 */
async function send(request) {
    /** @type {Answer | undefined} */
    let answer;
    await until(async () => (answer = await request()).status !== 503, () => `${request} gets ${answer?.text}`);
    assert.ok(answer && answer.status < 300, answer?.text);
    return answer;
}

export class JobLoad {
    static GROUPS = ['flaky', 'steady'];

    /** Those that have delivered from the job partition. @type {Set<Queen>} */
    hostsWithJobs = new Set();

    #queue;
    #running = true;
    #producing = true;
    #advancing = false; // then some pushes ignore OPEN_AT_MOST
    /** @type {Set<string>} */ #pushed = new Set();
    /** Of "<group>/<id>". @type {Set<string>} */ #completed = new Set();
    /** @type {Map<string, number>} */ #failures = new Map();
    /** @type {number[]} */ #rounds = [];
    /** @type {Promise<void>[]} */ #producers = [];
    /** @type {Promise<void>[]} */ #consumers = [];
    /** @type {unknown} */ #error;

    /** @param {string} queue */
    constructor(queue) {
        this.#queue = queue;
    }

    /** @param {Queen} host */
    produce(host) {
        const name = `p${this.#producers.length}`;
        this.#producers.push(this.#repeat(() => this.#producing, async (round) => {
            if ((this.#advancing && round % 4 === 0) || this.#missing().length < OPEN_AT_MOST) await this.push(host, `${name}-${round}`);
            await sleep(40); // the pace of the load
        }));
    }

    /**
     * @param {Queen} host
     * @param {number} flaky consumers of that group; the other gets one
     */
    consume(host, flaky) {
        for (const group of ['steady', ...Array(flaky).fill('flaky')]) {
            this.#consumers.push(this.#repeat(() => this.#running, () => this.#work(host, group)));
        }
    }

    /**
     * Resolves to the status of the push.
     * @param {Queen} host
     * @param {string} transactionId
     * @returns {Promise<string>}
     */
    async push(host, transactionId) {
        const answer = await send(() => host.pushItems([{ queue: this.#queue, transactionId, payload: 1 }]));
        this.#pushed.add(transactionId);
        return answer.json[0].status;
    }

    /** Waits until every client has made so many more rounds. @param {number} count */
    async advance(count) {
        const wanted = this.#rounds.map((rounds) => rounds + count);
        this.#advancing = true;
        await this.#until(() => this.#rounds.every((rounds, i) => rounds >= wanted[i]), () => `the clients reach rounds ${wanted}, not ${this.#rounds}`);
        this.#advancing = false;
    }

    /** Stops the producers, waits until both groups have completed every job, and stops the consumers. */
    async finish() {
        this.#producing = false;
        await Promise.all(this.#producers);
        await this.#until(() => this.#missing().length === 0, () => `the completion of ${this.#missing()}`);
        await this.stop();
        assert.ifError(this.#error);
    }

    async stop() {
        this.#producing = this.#running = false;
        await Promise.all([...this.#producers, ...this.#consumers]);
    }

    /** After stop(), lets new clients go on with the open jobs. */
    resume() {
        this.#producing = this.#running = true;
        this.#rounds = [];
    }

    #missing() {
        return JobLoad.GROUPS.flatMap((group) => [...this.#pushed].map((id) => `${group}/${id}`)).filter((name) => !this.#completed.has(name));
    }

    /**
     * @param {() => boolean} condition
     * @param {() => string} what
     */
    async #until(condition, what) {
        await until(() => this.#error ?? condition(), what, 60000);
        assert.ifError(this.#error);
    }

    /**
     * @param {() => boolean} goesOn
     * @param {(round: number) => Promise<void>} step
     */
    async #repeat(goesOn, step) {
        const client = this.#rounds.push(0) - 1;
        try {
            for (; goesOn(); this.#rounds[client]++) await step(this.#rounds[client]);
        } catch (error) {
            this.#error ??= error;
        }
    }

    /**
     * @param {Queen} host
     * @param {string} consumerGroup
     */
    async #work(host, consumerGroup) {
        const parameters = { consumerGroup, subscriptionMode: 'all', batch: 1, leaseSeconds: LEASE_SECONDS, wait: true, timeout: 200 };
        const popped = await send(() => host.pop(this.#queue, parameters));
        if (popped.status === 204) return;
        const [message] = popped.json.messages, name = `${consumerGroup}/${message.transactionId}`;
        assert.ok(!this.#completed.has(name), `${name} was delivered again after its ack`);
        if (message.partitionId[14] === '8') this.hostsWithJobs.add(host);
        const failures = this.#failures.get(name) ?? 0, fails = consumerGroup === 'flaky' && failures < FAILURES;
        if (fails) this.#failures.set(name, failures + 1);
        // A refused ack is no error: the lease may have expired, or have ended with the migration.
        const [result] = (await send(() => host.ack(ackOf(message, fails ? 'failed' : 'completed')))).json;
        if (!fails && result.success) this.#completed.add(name);
    }
}
