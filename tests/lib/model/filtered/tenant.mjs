// A tenant with a filtered group: it mixes non-matches into its pushes, pops in every way, and lets the keeper judge before a report.
import { query, QUEUE_MODE } from '../../queen.mjs';
import { Tenant } from '../tenant.mjs';
import { CONDITION, MISS_PREFIX } from './matches.mjs';
import { FILTERED } from './queue.mjs';

const SHARE_OF_MISSES = 0.4;

// These may count a message that is not judged yet. All other calls must give the exact answer at once.
const NEEDS_JUDGING = /\/why$|^GET \/consumer-groups|^DELETE \/(consumer-groups|queues)|\/(truncate|erase|replay)$|\/dlq\?.*counts/;

// The calls that the coverage counts when they name the filtered group, by their method, path and body.
export const CALLS = {
    'ack with an offset': /^POST \/ack.*"offset":/,
    'ack with an offset in a transaction': /^POST \/transaction .*"type":"ack","consumerGroup":"g","transactionId":"[^"]*","offset":/,
    position: /^POST \/transaction .*"consumerGroup":"g","partition":"\w+","offset":\d/,
    'seek to a time': /\/seek.*"timestamp"/,
    'seek to the end': /\/seek.*"toEnd"/,
    'seek to an offset': /\/seek.*"offset"/,
    'dead letter by request': /^POST \/messages\/.*\/dlq/,
};

/** The pops that must get the same as one by the queue's name. Each gives [path, parameters, body]. */
export const WAYS = {
    'by name': (t, path, parameters) => [path, parameters],
    'with where': (t, path, parameters) => [path, { ...parameters, where: parameters.consumerGroup && CONDITION }],
    'by task': (t, path, parameters) => ['/pop', { ...parameters, task: t.task }],
    'by list': (t, path, { consumerGroup = QUEUE_MODE, ...parameters }) => (
        ['/pop/queues', parameters, { queues: [t.sideQueue('idle'), t.queue].map((queue) => ({ queue, consumerGroup })) }]),
};

export class FilteredTenant extends Tenant {
    hasCondition = false; // the filtered group exists, so a pop may omit `where`
    task = `${this.namespace}-task`;

    /** A queue outside the walk's namespace. */
    sideQueue(name) {
        return `${this.namespace}-${name}`;
    }

    someBody(number) {
        return (this.random.chance(SHARE_OF_MISSES) ? MISS_PREFIX : '') + super.someBody(number);
    }

    depth(group) {
        return this.call('GET', `/resources/queues/${this.queue}/depth${query({ group })}`);
    }

    async awaitJudging() {
        if (this.hasCondition) await this.depth(FILTERED);
    }

    async request(method, path, body, host) {
        const call = `${method} ${path}`;
        if (NEEDS_JUDGING.test(call)) await this.awaitJudging();
        if (body?.queue === this.queue && path === '/configure') body = { ...body, task: this.task };
        this.#countCall(`${call} ${JSON.stringify(body)}`);
        return super.request(method, path, body, host);
    }

    #countCall(text) {
        if (!text.includes(`"${FILTERED}"`) && !text.includes(`/${FILTERED}/`)) return;
        for (const [name, pattern] of Object.entries(CALLS)) if (pattern.test(text)) this.model.saw(`filtered: ${name}`);
    }

    /** The way follows the step's number, so that concurrent pops draw nothing from the walk's random sequence. */
    #wayOf(path, { consumerGroup, namespace }) {
        if (consumerGroup === FILTERED && !this.hasCondition) return 'with where';
        if (namespace) return 'by name';
        const ways = Object.keys(WAYS).slice(0, path.includes('/partition/') ? 2 : undefined);
        return ways[this.walk.steps % ways.length];
    }

    /** A poll takes the first matches that are judged. Any other pop waits for the keeper only until all partitions together could fill it. */
    #mayBeShort(path, { consumerGroup, batch, partitions, wait }) {
        if (consumerGroup !== FILTERED || batch === '1') return false;
        if (wait) return true;
        const choosesOne = !partitions && !path.includes('/partition/');
        return choosesOne && this.model.cursorsOf(FILTERED).filter(({ head, log }) => head < log.end).length > 1;
    }

    async pop(target, host) {
        const [asked, search] = target.split('?');
        const given = Object.fromEntries(new URLSearchParams(search));
        if (this.#mayBeShort(asked, given)) await this.awaitJudging();
        const way = this.#wayOf(asked, given);
        const [path, parameters, body] = WAYS[way](this, asked, given);
        const answer = await this.request(body ? 'POST' : 'GET', path + query(parameters), body, host);
        if (way !== 'by name') this.note(`a pop ${way}`);
        if (given.consumerGroup !== FILTERED) return answer;
        this.hasCondition = true;
        const offsets = answer.status === 200 ? answer.json.messages.map(({ offset }) => offset) : [];
        if (offsets.length > 0) this.model.saw(`filtered pop: ${asked === '/pop' ? 'by namespace' : way}`);
        if (offsets.some((offset, i) => offset > offsets[i - 1] + 1)) this.model.saw('filtered pop: over a non-match');
        return answer;
    }

    /** Its clients forget the batches of these cursors, whose partitionIds may change, and every request that they might repeat. */
    forget(cursors) {
        this.deliveries = this.deliveries.filter(({ cursor }) => !cursors.includes(cursor));
        for (const { log } of cursors) this.partitionIds.delete(log);
        this.sent = [];
    }
}
