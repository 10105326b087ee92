// A reporter for Node.js tests that prints only the failures, briefly: name, location and message.
import path from 'node:path';

export const FAILURE_PREFIX = 'failure| ';
const MESSAGE_LINES = 12;

/**
 * @param {{name: string, file?: string, line?: number, details: {error: Error & {cause?: any}}}} test
 * @returns {string}
 */
function describeFailure({ name, file, line, details: { error } }) {
    const cause = error.cause ?? error;
    const frames = [...String(cause.stack).matchAll(/^ +at .*?(?:file:\/\/)?(\/[^\s()]+:\d+):\d+\)?$/gm)].map((match) => match[1]);
    const location = frames.find((frame) => frame.includes('.test.mjs')) ?? (file ? `${file}:${line}` : frames[0] ?? '.');
    const message = String(cause.message ?? cause).split('\n').filter((text) => text.trim() !== '').slice(0, MESSAGE_LINES);
    return [`${name} (${path.relative('.', location)})`, ...message.map((text) => `  ${text}`)].map((text) => `${FAILURE_PREFIX}${text}\n`).join('');
}

/**
 * @param {string} output of a run with this reporter
 * @returns {string[]} the first line of each failure's message
 */
export function failureMessages(output) {
    const lines = output.split('\n').filter((line) => line.startsWith(FAILURE_PREFIX)).map((line) => line.slice(FAILURE_PREFIX.length));
    const isMessage = (line = '') => line.startsWith('  ');
    return lines.flatMap((line, i) => (isMessage(line) ? [] : [isMessage(lines[i + 1]) ? lines[i + 1].trim() : '']));
}

/**
 * Two kinds of failure only repeat that of another test or of a hook.
 * @type {(event: {type: string, data: any}) => boolean}
 */
export const isOwnFailure = ({ type, data }) => type === 'test:fail' && !['subtestsFailed', 'cancelledByParent'].includes(data.details.error.failureType);

/** @param {AsyncIterable<{type: string, data: any}> | Iterable<{type: string, data: any}>} events */
export default async function* report(events) {
    for await (const event of events) {
        if (isOwnFailure(event)) yield `\n${describeFailure(event.data)}`;
    }
}
