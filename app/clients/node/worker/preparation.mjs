// Makes a worker's queues ready to be polled, and tries again after a failure.
import { requestFailure } from '../errors.mjs';
import { backoffMs } from '../http/broker.mjs';
import { Definitions, reasonsOf } from './definitions.mjs';
import { changes } from './process_state.mjs';

/**
 * @import { Groups } from '../client/groups.mjs'
 * @import { Queues } from '../client/queues.mjs'
 * @import { Broker } from '../http/broker.mjs'
 * @import { QueueDescription, Sent } from './definitions.mjs'
 * @import { Source } from './source.mjs'
 */

const QUEUES_AT_A_TIME = 4;

export class Preparation {
    /**
     * A task that cannot be prepared holds up no other. Handlers by queue name start together,
     * which keeps their priorities.
     */
    allowsPolls = false;
    #parts;
    #sources;
    #unprepared;
    #definitions;
    #isRecreating = false;

    /**
     * @param {{ broker: Broker, queues: Queues, groups: Groups }} parts
     * @param {Source[]} sources
     * @param {string} workerId
     */
    constructor(parts, sources, workerId) {
        this.#parts = parts;
        this.#sources = sources;
        this.#unprepared = sources;
        this.#definitions = new Definitions(parts.broker, workerId);
    }

    get isComplete() {
        return this.#sources.every((source) => source.isReady);
    }

    /** @param {() => boolean} isStopping */
    async run(isStopping) {
        const { broker } = this.#parts;
        for (let failures = 0; this.#unprepared.length > 0 && !isStopping(); failures++) {
            const problems = await this.#tryAll();
            if (isStopping()) return;
            for (const reason of reasonsOf(problems)) {
                broker.warn(`The worker cannot poll, and will try again: ${reason}`);
            }
            this.#unprepared = this.#unprepared.filter((each) => !each.isReady);
            this.allowsPolls = this.#unprepared.every(({ work }) => work.definition);
            changes.notify();
            if (problems.size > 0) await broker.pause(backoffMs(failures));
        }
    }

    /** Sends all definitions again, which creates any deleted queue. It never rejects. */
    async defineAgain() {
        await this.#define(this.#sources.filter((source) => source.isReady));
        if (!this.#isRecreating) void this.#recreateMissing();
    }

    /** @param {string[]} [wanted] the queues whose definitions the broker asks for */
    async answerHeartbeat(wanted) {
        const sent = await this.#definitions.answer(wanted);
        if (sent) this.#rememberOptions(sent);
    }

    async #recreateMissing() {
        const { broker } = this.#parts;
        const missing = () => this.#sources.filter((source) => source.isMissing);
        this.#isRecreating = true;
        for (let failures = 0; missing().length > 0 && !broker.closed; failures++) {
            await broker.pause(backoffMs(failures));
            await this.#define(missing());
            changes.notify();
        }
        this.#isRecreating = false;
    }

    /**
     * Polls leave out a queue whose definition fails, or the broker would refuse them whole.
     * @param {Source[]} sources
     */
    async #define(sources) {
        const sent = await this.#definitions.sendAgain(sources.map(({ work }) => work));
        this.#rememberOptions(sent);
        for (const source of sources) source.isMissing = sent.problems.has(source.work.queue);
    }

    /** @param {Sent} sent */
    #rememberOptions({ descriptions }) {
        for (const [queue, { options, groupOptions }] of descriptions) {
            this.#parts.queues.remember(queue, options, groupOptions);
        }
    }

    /** @returns {Promise<Map<string, string>>} the problem of each queue that failed */
    async #tryAll() {
        const tasks = this.#unprepared.map(({ work }) => work).filter((work) => work.definition);
        const sent = await this.#definitions.sendFirst(tasks);
        this.#rememberOptions(sent);

        const { descriptions, problems } = sent;
        const rest = this.#unprepared.filter(({ work }) => !problems.has(work.queue)).values();
        const prepareRest = async () => {
            for (const source of rest) {
                const { queue } = source.work;
                try {
                    source.consumerGroup = await this.#prepare(queue, descriptions.get(queue));
                } catch (error) {
                    problems.set(queue, requestFailure(error));
                }
            }
        };
        await Promise.all(Array.from({ length: QUEUES_AT_A_TIME }, prepareRest));
        return problems;
    }

    /**
     * @param {string} queue
     * @param {QueueDescription} [description] without one, the queue is looked up
     * @returns {Promise<string>} the consumer group to poll in
     */
    async #prepare(queue, description) {
        const { broker, queues, groups } = this.#parts;
        if (description) return groups.chooseAmong(queue, description.consumerGroups, broker);
        await queues.prepare(queue, broker);
        return groups.choose(queue, broker);
    }
}
