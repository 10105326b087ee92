// What counts as a difference between two answers.

/** @typedef {{path: string, released: unknown, current: unknown}} Mismatch */

const UUID = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const TIME = /\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)/g;
/** A program's durations are half hours, so a wrong time is further off than this. */
const TOLERANCE_SECONDS = 600;
const WARNING = /^warnings?$/;
/** Prose for people, and values that depend on ids or on the storage. Only their types must agree. */
const FREE = /^(message|note|nextAfter|cutoff|txnHash|version|\w*Bytes)$/;
/** Measured durations, with the seconds in their unit. @type {[RegExp, number][]} */
const MEASURED = [[/^(duration|expiresIn|dueIn)Ms$/, 0.001], [/(age|lag|left)Seconds$/i, 1]];

/** @type {(value: unknown) => value is Record<string, unknown>} */
const isObject = (value) => typeof value === 'object' && value !== null;
/** @type {(text: string, pattern: RegExp) => boolean} */
const isWhole = (text, pattern) => text.match(pattern)?.[0] === text;
/** Without ids and times. @type {(text: string) => string} */
export const plain = (text) => text.replace(UUID, 'ID').replace(TIME, 'TIME');

/** @type {(key: string, released: unknown, current: unknown) => boolean} */
function valuesAgree(key, released, current) {
    if (typeof released === 'string' && typeof current === 'string') {
        if (isWhole(released, TIME)) return Math.abs(Date.parse(released) - Date.parse(current)) < 1000 * TOLERANCE_SECONDS;
        if (key === 'error') return plain(current).startsWith(plain(released)); // it may explain more
        return plain(released) === plain(current);
    }
    const unit = MEASURED.find(([pattern]) => pattern.test(key))?.[1];
    if (unit && typeof released === 'number' && typeof current === 'number') return Math.abs(released - current) * unit < TOLERANCE_SECONDS;
    return released === current;
}

/**
 * An answer of this build, with the release's words in place of whole strings.
 * @param {unknown} answer @param {Record<string, string>} rewordings
 * @returns {unknown}
 */
export function reworded(answer, rewordings) {
    if (typeof answer === 'string') return Object.hasOwn(rewordings, answer) ? rewordings[answer] : answer;
    if (Array.isArray(answer)) return answer.map((value) => reworded(value, rewordings));
    if (!isObject(answer)) return answer;
    return Object.fromEntries(Object.entries(answer).map(([key, value]) => [key, reworded(value, rewordings)]));
}

/**
 * Every place where the current answer lacks or changes something. Its new fields do not count.
 * @param {unknown} released @param {unknown} current @param {string[]} keys the path to both
 * @returns {Mismatch[]}
 */
export function mismatches(released, current, keys = []) {
    const here = [{ path: keys.join('.'), released, current }];
    if (FREE.test(keys.at(-1) ?? '')) return typeof released === typeof current ? [] : here;
    if (!isObject(released) || !isObject(current)) return valuesAgree(keys.at(-1) ?? '', released, current) ? [] : here;
    if (Array.isArray(released) !== Array.isArray(current) || Array.isArray(released) && released.length !== current.length) return here;
    return Object.keys(released).filter((key) => !WARNING.test(key)).flatMap((key) => mismatches(released[key], current[key], [...keys, key]));
}

/**
 * Whether two pops differ by the broker's free choice among the ready partitions.
 * It is no such choice to serve another queue, to deliver a part of the other's batch, or to deliver other messages of the same partitions.
 * @param {import('./client.mjs').Delivery[]} released @param {import('./client.mjs').Delivery[]} current
 */
export function choseOtherPartitions(released, current) {
    if (released[0]?.queue !== current[0]?.queue) return false;
    const [a, b] = [released, current].map((batch) => batch.map(({ queue, partition, id }) => ({ place: `${queue}/${partition}`, id })));
    const isPart = (part, whole) => part.every(({ place, id }) => whole.some((other) => other.place === place && other.id === id));
    const places = (batch) => [...new Set(batch.map(({ place }) => place))].join();
    if (a.length !== b.length && (isPart(a, b) || isPart(b, a))) return false;
    return places(a) !== places(b);
}
