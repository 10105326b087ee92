// Figures, times and names as text.

/** @typedef {number | null | undefined} Figure */

export const NONE = '–';

export const UUID_PATTERN = '[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}';

const DEFAULT_TENANT = '00000000-0000-0000-0000-000000000001';

/** @param {string} tenant */
export const tenantName = (tenant) => (tenant === DEFAULT_TENANT ? 'default' : tenant);

/** Without separators, so that it can be copied into a seek. @param {Figure} offset */
export const offsetText = (offset) => (offset == null ? NONE : String(offset));

/** @param {Figure} value */
export function number(value) {
    if (value == null || !Number.isFinite(value)) return NONE;
    return value.toLocaleString('en-US', { maximumFractionDigits: value < 100 ? 1 : 0 });
}

/** What to send for a number that the user has typed. Anything but digits goes as text, so the broker reads its unit or refuses it.
 * An input of the type number would drop the letters of 5GB.
 * @param {string} typed */
export function typedNumber(typed) {
    const text = typed.trim();
    return /^-?\d{1,15}$/.test(text) ? Number(text) : text || null;
}

/** @param {number} amount @param {string} noun */
export const count = (amount, noun) => `${number(amount)} ${noun}${amount === 1 ? '' : 's'}`;

/** @param {Figure} value 0 to 100 */
export const percent = (value) => (Number.isFinite(value) ? `${number(value)}%` : NONE);

/** @param {number} value */
export function bytes(value) {
    const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
    const power = Math.min(Math.floor(Math.log2(value || 1) / 10), units.length - 1);
    return `${number(value / 1024 ** power)} ${units[power]}`;
}

/** @param {Figure} seconds */
export function duration(seconds) {
    if (seconds == null) return NONE;
    const minutes = Math.floor(seconds / 60), hours = Math.floor(minutes / 60);
    if (minutes < 1) return `${Math.floor(seconds)} s`;
    if (hours < 1) return `${minutes} min`;
    return hours < 24 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** Finer than duration(), because most jobs are short. @param {Figure} ms */
export function runTime(ms) {
    if (ms == null) return NONE;
    if (ms < 1000) return `${Math.max(ms, 0)} ms`;
    if (ms < 60_000) return `${number(ms / 1000)} s`;
    return ms < 3_600_000 ? `${duration(ms / 1000)} ${duration(ms / 1000 % 60)}` : duration(ms / 1000);
}

/** @type {Record<string, Record<string, number>>} Largest first. */
const LARGER_UNITS = {
    seconds: { d: 86_400, h: 3600, min: 60 },
    milliseconds: { h: 3_600_000, min: 60_000, s: 1000 },
};

/** What follows an option's number: its unit, and the same amount in a larger one. @param {number} value @param {string} unit in the plural */
export function unitText(value, unit) {
    if (value === 1) return unit.replace(/ies$/, 'y').replace(/s$/, '');
    if (unit === 'bytes' && value >= 1024) return `bytes (${bytes(value)})`;
    const larger = Object.entries(LARGER_UNITS[unit] ?? {}).find(([, size]) => value > 0 && value % size === 0);
    return larger ? `${unit} (${number(value / larger[1])} ${larger[0]})` : unit;
}

/** Local time as YYYY-MM-DD hh:mm:ss, which is the Swedish format. @param {string | number} time */
export const localTime = (time) => new Date(time).toLocaleString('sv-SE');

/** The API's name for the group of the consumers that name none. */
export const DEFAULT_GROUP = '__QUEUE_MODE__';

/** How the name of a reading queue's group in its sources begins. */
const READER_GROUP = '__QUEEN_READER__:';

/** @param {string | null | undefined} name */
export const isReaderGroup = (name) => name?.startsWith(READER_GROUP) === true;

/** @param {string | null} name */
export function groupName(name) {
    if (name === null || name === DEFAULT_GROUP) return 'default group';
    return isReaderGroup(name) ? `reader ${name.slice(READER_GROUP.length)}` : name;
}

/** A group within a sentence. @param {string | null} name @param {string} lead what precedes any other group's name */
export const groupPhrase = (name, lead = '') => (groupName(name) === name ? lead + name : `the ${groupName(name)}`);

/** @param {string} text */
export const capitalized = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** A sentence of the broker, which calls the default group by its name in the API. @param {string} text */
export const brokerText = (text) => text.replaceAll(`group "${DEFAULT_GROUP}"`, groupName(DEFAULT_GROUP));

/** @param {string} time */
export const since = (time) => duration(Math.max(Date.now() - Date.parse(time), 0) / 1000);

/** @param {number} leases @param {Figure} oldestSeconds */
export const leasesText = (leases, oldestSeconds) => (leases > 0 ? `${number(leases)} (${duration(oldestSeconds)})` : '0');

/** The limits on consuming that are set. @param {Api.Limits} limits */
export function limitTexts({ maxConcurrency, rateLimit }, leased = 'partition') {
    return [
        maxConcurrency ? `${count(maxConcurrency, leased)} at once` : '',
        rateLimit ? `${count(rateLimit.messages, 'message')} per ${number(rateLimit.perSeconds)} s` : '',
    ].filter(Boolean);
}

/** @param {unknown} error */
export const errorText = (error) => (error instanceof Error ? brokerText(error.message) : String(error));

/** A message that begins with a line break joins its exception's name, and indented JSON becomes one line, as in dlq_text_v1.
 * @param {string} error */
function joinedError(error) {
    const text = error.trim().replace(/: \r?\n\s*(?!at )(?=\S)/g, ': ');
    if (!/[[{]\r?\n/.test(text)) return text;
    return text.replace(/:\r?\n(?=[[{]\r?\n)/g, ': ').replace(/(?<=[[{,])\r?\n[ \t]+(?!at |File ")(?=\S)|\r?\n[ \t]*(?=[\]}])/g, '');
}

/** The line that says what went wrong: the first, or the exception of a Python traceback. queenctl work may have put that first.
 * @param {string} error */
export function errorCause(error) {
    const text = joinedError(error), first = text.split('\n', 1)[0].trim();
    const lastFrame = text.lastIndexOf('\n  File "');
    if (lastFrame < 0 || /^(?:HTTP|exit code) \d+(?!.*Traceback)/.test(first)) return first;
    return /\n(\w.*)/.exec(text.slice(lastFrame))?.[1] ?? first;
}
