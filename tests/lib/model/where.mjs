// A model of conditions on messages: seeded generators, and an evaluator that shares nothing with app/where/.
// `rng` is a generator of ../random.mjs.
//
// A message is { queue, partition, transactionId, headers, data }, where headers is an object and data is JSON text.
// A condition is { root, steps, op, values }. A number is { number: 'its JSON text' }, so that no digit is lost.

const NUMBERS = [
    '0', '-0', '5', '5.0', '0.5e1', '50E-1', '6', '-5', '-1.5', '0.1', '0.10000000000000000001', '100', '1e+2',
    '9007199254740992', '9007199254740993', '-9223372036854775808', '-9223372036854775807', '1e40', '1e-40',
];
const STRINGS = ['', 'a', 'ab', 'b', 'A', '5', 'true', "it's", 'say "a"', 'a\\b', 'a\nb', 'a and b', 'é', '\ufffd', '😀'];
const KEYS = ['a', 'b', 'A', '0', 'a b', "o'k", 'x>1', 'größe'];
const HEADERS = ['kind', 'a.b', 'x-n'];
const PARTITIONS = ['a', 'ab', 'b', '5', 'é'];
const OPS = ['=', '!=', '<', '<=', '>', '>=', 'in', 'exists', 'prefix', '!prefix'];
const ALIASES = { '=': '==', '!=': '<>' };

const several = (count, make) => Array.from({ length: count }, make);
const isNumber = (value) => value?.number !== undefined;
const someNumber = (rng) => ({ number: rng.pick(NUMBERS) });

function someScalar(rng) {
    if (rng.chance(0.15)) return rng.pick([true, false, null]);
    return rng.chance(0.5) ? someNumber(rng) : rng.pick(STRINGS);
}

const scalarJson = (value) => (isNumber(value) ? value.number : JSON.stringify(value));

/** The JSON of a scalar, in which a string sometimes consists of \u escapes. */
function spell(rng, value) {
    if (typeof value !== 'string' || rng.chance(0.8)) return scalarJson(value);
    return `"${value.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)}"`;
}

function someJson(rng, depth = 0) {
    if (depth === 2 || rng.chance(depth === 0 ? 0.1 : 0.7)) return spell(rng, someScalar(rng));
    const space = rng.pick(['', ' ']);
    if (rng.chance(0.2)) return `[${several(rng.below(4), () => someJson(rng, depth + 1)).join(`,${space}`)}]`;
    // Some keys are missing, and some are duplicates.
    const member = () => `${spell(rng, rng.pick(KEYS))}:${space}${someJson(rng, depth + 1)}`;
    return `{${several(rng.below(16), member).join(`,${space}`)}}`;
}

export function someMessage(rng, queue, transactionId) {
    const headers = Object.fromEntries(HEADERS.filter(() => rng.chance(0.7)).map((name) => [name, rng.pick(STRINGS)]));
    return { queue, partition: rng.pick(PARTITIONS), transactionId, headers, data: someJson(rng) };
}

/** The JSON text of the message as an item of a push. */
export const pushItem = ({ data, ...rest }) => `{"payload":${data},${JSON.stringify(rest).slice(1)}`;

/** A field that partitionBy accepts. */
export function somePartitionField(rng) {
    if (rng.chance(0.25)) return { root: 'headers', steps: [rng.pick(HEADERS)] };
    return { root: 'data', steps: several(rng.chance(0.8) ? 1 : 2, () => rng.pick(KEYS)) };
}

const quoted = (text) => `'${text.replace(/['\\]/g, '$&$&')}'`;
const pathOf = ({ root, steps }, quote) => steps.map((step) => (root === 'data' && /[^\p{L}\p{N}]/u.test(step) ? quote(step) : step));

export const fieldName = (field) => [field.root, ...pathOf(field, quoted)].join('.');

function someCondition(rng) {
    const field = rng.chance(0.8) ? somePartitionField(rng) : { root: rng.pick(['queue', 'partition', 'transactionId', 'data']), steps: [] };
    const op = rng.pick(OPS);
    const operand = () => {
        if (field.root !== 'data' || op.endsWith('prefix')) return rng.pick(STRINGS);
        if (/[<>]/.test(op)) return rng.chance(0.5) ? someNumber(rng) : rng.pick(STRINGS);
        return someScalar(rng);
    };
    const count = { exists: 0, in: 1 + rng.below(8) }[op] ?? 1;
    return { ...field, op, values: several(count, operand) };
}

/** One to three valid conditions. */
export const someConditions = (rng) => several(rng.pick([1, 1, 1, 2, 2, 3]), () => someCondition(rng));

const someOp = (rng, op) => rng.pick([op, ALIASES[op] ?? op.toUpperCase()]);

/** The JSON text of the list form. */
export function listForm(rng, conditions) {
    const element = (condition) => {
        const values = condition.values.map((value) => spell(rng, value));
        const operand = condition.op === 'in' ? [`[${values}]`] : values;
        const parts = [spell(rng, fieldName(condition)), JSON.stringify(someOp(rng, condition.op)), ...operand];
        return rng.chance(0.5) ? `[${parts}]` : `{${parts.map((part, i) => `"${['field', 'op', 'value'][i]}":${part}`)}}`;
    };
    return `[${conditions.map(element)}]`;
}

function writeText(conditions, style) {
    const write = ({ root, steps, op, values }) => {
        const path = pathOf({ root, steps }, style.quote);
        const operands = values.map((value) => (typeof value === 'string' ? style.quote(value) : value?.number ?? style.word(String(value))));
        return [[style.word(root), ...path].join('.'), style.op(op), ...(op === 'in' ? [style.list(operands)] : operands)].join(' ');
    };
    return conditions.map(write).join(` ${style.word('and')} `);
}

/** The text form in one of its spellings. */
export const textForm = (rng, conditions) => writeText(conditions, {
    word: (word) => (rng.chance(0.2) ? word.toUpperCase() : word),
    op: (op) => someOp(rng, op),
    list: (items) => rng.pick([`(${items.join(' , ')})`, `[${items}]`]),
    quote(text) {
        const mark = rng.pick(['"', "'"]);
        return mark + text.replaceAll('\\', '\\\\').replaceAll(mark, rng.pick([mark, '\\']) + mark) + mark;
    },
});

/** The text form that answers show. */
export const shownForm = (conditions) => writeText(conditions, {
    word: (word) => word,
    op: (op) => op,
    list: (items) => `(${items.join(', ')})`,
    quote: quoted,
});

/** JSON.parse, with each number as { number }. No generated payload has that key. */
function parseExactly(json) {
    return JSON.parse(json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, (token) => (token[0] === '"' ? token : `{"number":"${token}"}`)));
}

function valueOf({ root, steps }, message) {
    let value = root === 'data' ? parseExactly(message.data) : message[root];
    for (const step of steps) {
        if (typeof value !== 'object' || value === null || isNumber(value)) return undefined;
        value = new Map(Object.entries(value)).get(step);
    }
    return value;
}

const PLACES = 60; // more than any generated number has

/** The number times 10 ** PLACES. */
function scaled({ number }) {
    const [, whole, fraction = '', exponent = '0'] = /^(-?\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(number);
    return BigInt(whole + fraction) * 10n ** BigInt(PLACES + Number(exponent) - fraction.length);
}

/** NaN for values that have no order. */
function order(a, b) {
    if (isNumber(a) && isNumber(b)) return Number(scaled(a) - scaled(b));
    return typeof a === 'string' && typeof b === 'string' ? Buffer.compare(Buffer.from(a), Buffer.from(b)) : NaN;
}

const equal = (a, b) => a === b || order(a, b) === 0;

const TESTS = {
    '=': equal,
    '!=': (value, operand) => !equal(value, operand),
    '<': (value, operand) => order(value, operand) < 0,
    '<=': (value, operand) => order(value, operand) <= 0,
    '>': (value, operand) => order(value, operand) > 0,
    '>=': (value, operand) => order(value, operand) >= 0,
    in: (value, ...operands) => operands.some((operand) => equal(value, operand)),
    exists: () => true,
    prefix: (value, operand) => typeof value === 'string' && value.startsWith(operand),
    '!prefix': (value, operand) => typeof value === 'string' && !value.startsWith(operand),
};

export const holds = (conditions, message) => conditions.every((condition) => {
    const value = valueOf(condition, message);
    return value !== undefined && TESTS[condition.op](value, ...condition.values);
});

/** The partition that the field names, or undefined if it names none. */
export function partitionOf(field, message) {
    const value = valueOf(field, message);
    if (!isNumber(value)) return typeof value === 'string' && value !== '' ? value : undefined;
    const amount = scaled(value);
    const digits = String(amount < 0n ? -amount : amount).padStart(PLACES + 1, '0');
    return `${amount < 0n ? '-' : ''}${digits.slice(0, -PLACES)}.${digits.slice(-PLACES)}`.replace(/\.?0*$/, '');
}
