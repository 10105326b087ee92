// The routes of one ephemeral queue as functions that expect success.
import { query, unique } from './queen.mjs';
import { caller } from './tenant_routes.mjs';

export const EPHEMERAL = '/api/v1/ephemeral';

export function ephemeral(queen, queue = unique()) {
    const { ok } = caller(queen);
    const post = (verb, body) => ok('POST', `${EPHEMERAL}/${verb}`, { queue, ...body });
    const pop = async (more) => (await ok('GET', `${EPHEMERAL}/pop${query({ queue, batch: 100, ...more })}`)).messages;
    return {
        queue, pop,
        push: (payloads, partition) => post('push', { partition, messages: payloads.map((payload) => ({ payload })) }),
        take: async (more) => (await pop({ autoAck: true, ...more })).map((m) => m.payload),
        ack: async (messages, status, group) => (await post('ack', { group, acks: messages.map(({ id }) => ({ id, status })) })).results.map((r) => r.outcome),
        configure: (options) => post('configure', { options }),
        reset: () => post('reset'),
        delete: () => ok('DELETE', `${EPHEMERAL}/queue/${queue}`),
        depth: (group) => ok('GET', `${EPHEMERAL}/queues/${queue}/depth${query({ group })}`),
        listed: async () => (await ok('GET', `${EPHEMERAL}/queues`)).queues.find((q) => q.queue === queue),
    };
}
