// Writes binary push and transaction bodies, including wrong ones.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';

export const [ZSTD, COUNTS, IDS, FRAMES] = [1, 2, 4, 8];

export const bytes = (...parts) => Buffer.concat(parts.flat().map((part) => Buffer.from(part)));
export const number = (width, n) => Buffer.from(Array.from({ length: width }, (_, i) => Math.floor(n / 256 ** i) % 256));
export const sized = (width, ...parts) => bytes(number(width, bytes(...parts).length), ...parts);
export const zstd = (input, statesSize = true) =>
    execFileSync('zstd', ['-q', ...(statesSize ? [`--stream-size=${input.length}`] : [])], { input, maxBuffer: 1 << 28 });

/* Up to 255 bytes in the format of zstd 0.7: the header, one raw block and the end mark. */
export const legacyZstd = (input) =>
    bytes([[0x27, 0xb5, 0x2f, 0xfd, 0x20, input.length], [0x40, 0, input.length]], input, [[0xc0, 0, 0]]);

/* Ways to pack an input that libzstd would unpack, and that are not one frame of today's format. */
export const otherZstdForms = (input) => [
    legacyZstd(input),
    bytes(zstd(input), legacyZstd('')),
    bytes(zstd(''), legacyZstd(input)),
    bytes(number(4, 0x184d2a50), sized(4, 'skipped'), legacyZstd(input)),
    bytes(zstd(input), number(4, 0x184d2a50), sized(4, 'skipped')),
    bytes(zstd(input), zstd('')),
];

/* A message is { payload: JSON text, transactionId?, id?, headers? }. */
export function frame({ payload, transactionId = '', id = randomUUID(), headers }) {
    const entries = Object.entries(headers ?? {});
    const block = headers ? sized(2, number(2, entries.length), entries.map(([name, value]) => bytes(sized(1, name), sized(2, value)))) : '';
    return sized(4, number(1, headers ? 8 : 0), Buffer.from(id.replaceAll('-', ''), 'hex'), sized(2, transactionId), block, payload);
}

function group(flags, [queue, partition, messages]) {
    const plain = (m) => bytes(flags & IDS ? sized(2, m.transactionId ?? '') : '', sized(4, m.payload));
    const content = flags & FRAMES ? sized(4, zstd(bytes(messages.map(frame)))) : messages.map(plain);
    return bytes(sized(2, queue), sized(2, partition), number(4, messages.length), content);
}

const groups = (flags, list) => bytes(number(4, list.length), list.map((each) => group(flags, each)));

/* Each group is [queue, partition, messages]. */
export function binaryPush(flags, ...list) {
    const rest = groups(flags, list);
    return bytes('QPB1', number(1, flags), flags & ZSTD ? [number(4, rest.length), zstd(rest)] : rest);
}

export const binaryTransaction = (flags, head, ...list) =>
    bytes('QTB1', number(1, flags), sized(4, head ? JSON.stringify(head) : ''), groups(FRAMES, list));
