// Filtered groups, as a client sees them.
import assert from 'node:assert/strict';
import { Batch } from './queen.mjs';
import { newQueue, pushEvents } from './readers.mjs';

export const WHERE = "data.k = 'y'";
export const MATCH = { k: 'y' }, MISS = { k: 'n' };

/** The group `g` of a queue, with the condition WHERE. */
export class FilteredGroup {
    constructor(queen, queue, name = 'g') {
        Object.assign(this, { queen, queue, name, path: `/api/v1/consumer-groups/${name}/queues/${queue}` });
    }

    /** A group that has popped once, on a new queue with these options. */
    static async start(queen, options = {}, parameters = {}, name = 'g') {
        const group = new FilteredGroup(queen, await newQueue(queen, options), name);
        await group.take([], parameters);
        return group;
    }

    /** Pushes in one request. An id that begins with y matches. */
    push(ids, partition = 'P') {
        return pushEvents(this.queen, this.queue, ids.map((id) => [id, id.startsWith('y') ? MATCH : MISS, partition]));
    }

    pop(parameters = {}) {
        return this.queen.pop(this.queue, { consumerGroup: this.name, where: WHERE, ...parameters });
    }

    /** A pop that must deliver exactly these ids. */
    async take(ids, parameters = {}) {
        const answer = await this.pop(parameters);
        assert.equal(answer.status, 200, answer.text);
        assert.equal(answer.json.filtered, true, answer.text);
        assert.deepEqual(answer.json.messages.map((m) => m.transactionId), ids);
        return new Batch(this.queen, answer.json);
    }

    /** Also waits for the keeper. */
    async depth() {
        return (await this.queen.get(`/api/v1/resources/queues/${this.queue}/depth?group=${this.name}`)).json;
    }

    /** Resolves to the answer's JSON, which must have the status 200. */
    async call(method, target, body) {
        const answer = await this.queen.request(method, target.startsWith('/') ? target : `${this.path}/${target}`, { body: JSON.stringify(body) });
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    }
}
