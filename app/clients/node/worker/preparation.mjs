// Makes a worker's queues ready to be polled, and tries again after a failure.
import { requestFailure } from '../errors.mjs';
import { backoffMs } from '../http/broker.mjs';
import { changes } from './process_state.mjs';

/**
 * @import { Groups } from '../client/groups.mjs'
 * @import { Queues } from '../client/queues.mjs'
 * @import { Broker } from '../http/broker.mjs'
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
    #unprepared;

    /**
     * @param {{ broker: Broker, queues: Queues, groups: Groups }} parts
     * @param {Source[]} sources
     */
    constructor(parts, sources) {
        this.#parts = parts;
        this.#unprepared = sources;
    }

    get isComplete() {
        return this.#unprepared.length === 0;
    }

    /** @param {() => boolean} isStopping */
    async run(isStopping) {
        const { broker } = this.#parts;
        for (let failures = 0; !this.isComplete && !isStopping(); failures++) {
            const problems = await this.#tryAll();
            if (isStopping()) return;
            for (const [problem, queues] of problems) {
                const reason = `${problem} (for ${queues.join(', ')})`;
                broker.warn(`The worker cannot poll, and will try again: ${reason}`);
            }
            this.#unprepared = this.#unprepared.filter((each) => each.consumerGroup === undefined);
            this.allowsPolls = this.#unprepared.every(({ work }) => work.prepare);
            changes.notify();
            if (problems.size > 0) await broker.pause(backoffMs(failures));
        }
    }

    /** @returns {Promise<Map<string, string[]>>} the queues that failed, by their problem */
    async #tryAll() {
        const problems = new Map();
        const rest = this.#unprepared.values();
        const prepareRest = async () => {
            for (const source of rest) {
                const problem = await this.#prepare(source).catch(requestFailure);
                if (problem === undefined) continue;
                const earlier = problems.get(problem) ?? [];
                problems.set(problem, [...earlier, source.work.queue]);
            }
        };
        await Promise.all(Array.from({ length: QUEUES_AT_A_TIME }, prepareRest));
        return problems;
    }

    /** @param {Source} source */
    async #prepare(source) {
        const { broker, queues, groups } = this.#parts;
        await source.work.prepare?.(broker);
        await queues.prepare(source.work.queue, broker);
        source.consumerGroup = await groups.choose(source.work.queue, broker);
    }
}
