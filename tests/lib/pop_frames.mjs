// Reads the binary answer of a pop, which app/worker/pop/request/pop_frames.h describes.
import assert from 'node:assert/strict';

export const FRAMES_TYPE = 'application/x-queen-pop';

class Reader {
    /** @param {Buffer} bytes */
    constructor(bytes) {
        this.rest = bytes;
    }

    /** @param {number} length */
    take(length) {
        assert.ok(length <= this.rest.length, 'the answer is cut off');
        const taken = this.rest.subarray(0, length);
        this.rest = this.rest.subarray(length);
        return taken;
    }

    number = (bytes = 4) => this.take(bytes).readUIntLE(0, bytes);
    big = () => this.take(8).readBigUInt64LE();
    text = (lengthBytes = 2) => this.take(this.number(lengthBytes)).toString();
    part = (lengthBytes = 4) => new Reader(this.take(this.number(lengthBytes)));
    uuid = () => this.take(16).toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** A count, and so many elements. @type {<T>(count: number, read: (index: number) => T) => T[]} */
const times = (count, read) => Array.from({ length: count }, (_, index) => read(index));

/** @param {Reader} frame */
function readFrame(frame) {
    const flags = frame.number(1);
    const readHeaders = (block) => Object.fromEntries(times(block.number(2), () => [block.text(1), block.text()]));
    return {
        id: frame.uuid(),
        traceId: flags & 1 ? frame.uuid() : null,
        transactionId: frame.text(),
        producerSub: flags & 2 ? frame.text() : null,
        ...flags & 8 && { headers: readHeaders(frame.part(2)) },
        data: JSON.parse(frame.rest.toString()),
    };
}

/** @param {Reader} input */
function readRecord(input) {
    const [base, createdAt, count] = [Number(input.big()), new Date(Number(input.big() / 1000n)).toISOString(), input.number()];
    assert.equal(input.number(1), 0, 'a record is not compressed');
    const frames = input.part();
    return times(count, (index) => ({ ...readFrame(frames.part()), createdAt, offset: base + index }));
}

/** @param {Reader} input */
function readClaim(input) {
    const [partitionId, partition] = [String(input.big()), input.text()];
    const span = [Number(input.big()), Number(input.big())], deliveryAttempt = input.number();
    const messages = times(input.number(), () => readRecord(input)).flat();
    assert.deepEqual(span, [messages[0].offset, messages.at(-1).offset]);
    return messages.map((message) => ({ ...message, partitionId, partition, deliveryAttempt }));
}

/** The answer's own members, and its messages with the fields that they have in JSON. @param {Buffer} bytes */
export function readFrames(bytes) {
    const input = new Reader(bytes);
    assert.equal(input.take(5).toString(), 'QPF1\x01');
    const members = JSON.parse(input.text(4)), shared = { queue: input.text(), leaseId: input.text(), consumerGroup: input.text() };
    const messages = times(input.number(), () => readClaim(input)).flat();
    assert.equal(input.rest.length, 0);
    return { ...members, messages: messages.map((message) => ({ ...message, ...shared })) };
}
