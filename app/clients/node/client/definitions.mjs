// Sends the definitions of tasks to the broker, which merges them with what operators have set.
import { hasStatus } from '../errors.mjs';

/** @import { Broker } from '../http/broker.mjs' */

/**
 * @param {Broker} broker
 * @param {string} route
 * @param {object} queues The definition for each queue name.
 * @param {{ seconds: number }} [limits]
 * @returns {Promise<any>} The broker's answer.
 */
export async function sendDefinitions(broker, route, queues, limits) {
    try {
        const answer = await broker.request('POST', route, { queues }, limits);
        for (const { queue, text } of answer.warnings) {
            broker.warn(`Queen warns of the task ${queue}: ${text}`);
        }
        return answer;
    } catch (cause) {
        const lacksRoute = hasStatus(cause, 404) && cause.answer.code === 'no_such_route';
        if (!lacksRoute) throw cause;
        throw new Error(
            'this broker has no tasks; check its URL, and upgrade every host to 0.9.0 or later',
            { cause },
        );
    }
}
