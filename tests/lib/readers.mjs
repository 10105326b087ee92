// Reading queues, as a client sees them.
import assert from 'node:assert/strict';
import { unique, until } from './queen.mjs';

/** The group that holds a reader's place in its sources. */
export const placeOf = (reader) => `__QUEEN_READER__:${reader}`;

/** Configures a new queue, and returns its name. */
export async function newQueue(queen, options = {}, prefix = 'q') {
    const queue = unique(prefix);
    await queen.configure(queue, options);
    return queue;
}

/** Pushes [transactionId, payload, partition] triples. */
export async function pushEvents(queen, queue, events) {
    const answer = await queen.pushItems(events.map(([transactionId, payload = {}, partition]) => ({ queue, transactionId, payload, partition })));
    assert.equal(answer.status, 201, answer.text);
    return answer.json;
}

/** The messages of the source that the reader has yet to judge. */
export async function lagOf(queen, source, reader) {
    const answer = await queen.get(`/api/v1/resources/queues/${encodeURIComponent(source)}/depth?group=${encodeURIComponent(placeOf(reader))}`);
    assert.equal(answer.status, 200, answer.text);
    return answer.json.pending;
}

/** The names of a queue's groups. It pushes a message, because only groups with a partition are listed. */
export async function groupsOf(queen, queue) {
    await pushEvents(queen, queue, [[unique()]]);
    return (await queen.get(`/api/v1/consumer-groups?queue=${queue}`)).json.map((group) => group.name);
}

export const caughtUp = (queen, source, reader) => until(async () => await lagOf(queen, source, reader) === 0, `${reader} has read all of ${source}`);

/** Takes all that a queue holds for the default group, or for the one in `parameters`. */
export async function drain(queen, queue, parameters = {}) {
    const messages = [];
    for (;;) {
        const answer = await queen.pop(queue, { batch: 1000, partitions: 64, autoAck: true, ...parameters });
        if (answer.status === 204) return messages;
        assert.equal(answer.status, 200, answer.text);
        messages.push(...answer.json.messages);
    }
}

/** The transaction ids of messages, in the order of their arrival in each partition. */
export function idsByPartition(messages) {
    const ids = {};
    for (const { partition, transactionId } of messages) (ids[partition] ??= []).push(transactionId);
    return ids;
}

/** Waits until the reader has judged all of its sources, and takes its messages. */
export async function copies(queen, reader, ...sources) {
    for (const source of sources) await caughtUp(queen, source, reader);
    return drain(queen, reader);
}
