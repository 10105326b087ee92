// Sends the definitions of tasks to the broker, which merges them with what operators have set.

/** @import { Broker } from '../http/broker.mjs' */

/**
 * @param {Broker} broker
 * @param {string} route
 * @param {object} queues The definition for each queue name.
 * @param {{ seconds: number }} [limits]
 * @returns {Promise<any>} The broker's answer.
 */
export async function sendDefinitions(broker, route, queues, limits) {
    const answer = await broker.request('POST', route, { queues }, limits);
    for (const { queue, text } of answer.warnings) {
        broker.warn(`Queen warns of the task ${queue}: ${text}`);
    }
    return answer;
}
