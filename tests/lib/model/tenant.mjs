// One tenant of a walk: its model, what its clients remember, and its requests to either host.
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { QUEUE_MODE } from '../queen.mjs';
import { outwaitPauses } from './default_pause.mjs';

export const GROUPS = [QUEUE_MODE, 'g'];
const REPORTED_LINES = Number(process.env.QUEEN_TEST_HISTORY ?? 30);

export class Tenant {
    deliveries = []; // every leased batch, oldest first: {cursor, lease, messages, host}
    sent = []; // for each push, ack and transaction, a function that sends it again
    partitionIds = new Map(); // by log
    history = []; // one line for each comparison
    lastBody = 0;

    /* The tenants of a walk use the same names and ids. Only the payloads tell their messages apart. */
    constructor(walk, name, headers, model) {
        Object.assign(this, { walk, name, headers, model, random: walk.random, namespace: `model${walk.seed}`, queue: `model${walk.seed}.jobs` });
    }

    async request(method, path, body, host = this.walk.host) {
        const text = body && JSON.stringify(body), sentAt = Date.now();
        const answer = await this.walk.hosts[host].request(method, `/api/v1${path}`, { headers: this.headers, body: text });
        if (this.walk.hasDefaultPause && text?.includes('"status":"failed"')) await outwaitPauses(this, sentAt);
        return answer;
    }

    pop(target, host) {
        return this.request('GET', target, undefined, host);
    }

    someBody(number) {
        return `${this.name}${number}`;
    }

    /* The body of an answer that must be a success. */
    async call(method, path, body) {
        const answer = await this.request(method, path, body);
        assert.ok([200, 201].includes(answer.status), `${method} ${path}: ${answer.status} ${answer.text}`);
        return answer.json;
    }

    /* Applies a request to the model, and leaves the model unchanged if it has no answer. */
    predict(apply) {
        const undo = this.model.savepoint();
        try {
            return apply();
        } catch (error) {
            undo();
            throw error;
        }
    }

    async sendRepeatable(send) {
        await send();
        this.sent.push(send);
    }

    note(line) {
        this.history.push(`${this.walk.steps} (hour ${this.walk.hours}, host ${this.walk.host}) ${line}`);
    }

    expect(what, actual, expected) {
        this.note(`${what} -> ${JSON.stringify(actual)}`);
        if (isDeepStrictEqual(actual, expected)) return;
        assert.fail([`tenant ${this.name}, ${JSON.stringify(this.model.options)}`, ...this.history.slice(-REPORTED_LINES),
            `the model expects ${JSON.stringify(expected)}`].join('\n'));
    }
}
