// Finds where the twins' answers differ, apart from ids, times and the marks of a filter.
import { isDeepStrictEqual } from 'node:util';

const UUID = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const MOMENT = /\d{4}-\d\d-\d\dT\d\d:\d\d:[\d.]+Z/g;

/** Times that have passed, with their units in an hour. The history ages its messages by hours, so a lost age still shows. */
const ELAPSED = [
    [/^(oldest(Lease)?Seconds|ageSeconds|lastSeenSeconds|maxTimeLag|timeLagSeconds|time_lag_seconds|lagSeconds|statsAge|seconds)$|_seconds\b/, 3600],
    [/^(avg|max)LagMs$|_milliseconds\b|^now_ms$/, 3600000],
    [/^lag_hours$/, 1],
];

/** The condition, the list of a queue's filtered groups, and the size, which includes the copies. */
const MARKS = /^(filtered|where|route|routeCounts|retainedBytes|queen_queue_retained_bytes.*)$/;

/** A partition of the queue keeps its name, so that an id of the hidden queue shows as a difference. */
export const normalText = (text, partitionNames) => text
    .replace(UUID, (id) => (partitionNames.has(id) ? `(id of ${partitionNames.get(id)})` : '(id)'))
    .replace(/^retry:\d+:/, 'retry:(id):')
    .replace(MOMENT, '(time)');

function normal(value, partitionNames, unitsInHour) {
    if (typeof value === 'string') return normalText(value, partitionNames);
    if (typeof value === 'number') return unitsInHour ? Math.round(value / unitsInHour) : value;
    if (Array.isArray(value)) return value.map((element) => normal(element, partitionNames));
    if (value === null || typeof value !== 'object') return value;
    const members = Object.entries(value).filter(([key]) => !MARKS.test(key));
    const unitsOf = (key) => (key === 'time' ? 3600 : ELAPSED.find(([keys]) => keys.test(key))?.[1]) ?? unitsInHour;
    return Object.fromEntries(members.map(([key, member]) => [key, normal(member, partitionNames, unitsOf(key))]));
}

/** A pop's partitionId is opaque, and so is that of a stream, which comes from a pop. An empty pop has a body only with the mark. */
export function normalAnswer({ path, status, body }, twin) {
    const isPop = /^\/api\/v1\/pop\b/.test(path);
    if (isPop && body.filtered && body.messages.length === 0) return { status: 204, body: '' };
    const isOpaque = isPop || path.startsWith('/streams/') || body.next?.messages;
    return { status, body: normal(body, isOpaque ? new Map() : twin.partitionNames) };
}

const isObject = (value) => value !== null && typeof value === 'object';
const shown = (value) => JSON.stringify(value)?.slice(0, 300);

/** One line for each value that differs. */
export function differences(place, plain, filtered) {
    if (isDeepStrictEqual(plain, filtered)) return [];
    if (!isObject(plain) || !isObject(filtered)) return [`${place}: plain ${shown(plain)}, filtered ${shown(filtered)}`];
    if (Array.isArray(plain) && plain.length !== filtered.length) {
        const first = Math.max(plain.findIndex((element, i) => !isDeepStrictEqual(element, filtered[i])), 0);
        const rest = (list) => `${list.length} ${shown(list.slice?.(first))}`;
        return [`${place}, from ${first}: plain ${rest(plain)}, filtered ${rest(filtered)}`];
    }
    const keys = new Set([...Object.keys(plain), ...Object.keys(filtered)]);
    return [...keys].flatMap((key) => differences(`${place}.${key}`, plain[key], filtered[key]));
}
