// The fields of a queue's options, made from the broker's description of each.
import { number, typedNumber } from '../core/format.js';
import { el } from './dom.js';
import { button } from './parts.js';

/** read() gives the value as configure takes it; null restores the default.
 * @typedef {{element: HTMLElement, read: () => unknown}} Control */

/** @param {string} label @param {unknown} value */
const numberInput = (label, value, placeholder = '') => textInput(label, String(value ?? ''), placeholder).input;

/** @param {HTMLInputElement} input */
const numberIn = (input) => typedNumber(input.value);

/** @param {Api.Option} option @param {unknown} value @returns {Control} */
function integerControl(option, value) {
    const input = numberInput(option.name, value, String(option.default ?? 'Not set'));
    return { element: el('div', 'control', input, option.unit), read: () => numberIn(input) };
}

/** @param {Api.Option} option @param {unknown} value @returns {Control} */
function booleanControl(option, value) {
    const box = el('input', { type: 'checkbox', ariaLabel: option.name, checked: (value ?? option.default) === true });
    return { element: el('div', 'control', box), read: () => box.checked };
}

/** An input drops line breaks, so read() gives the original until the user changes it. @param {string} label @param {string} original */
function textInput(label, original, placeholder = '') {
    const input = el('input', { ariaLabel: label, value: original, placeholder, autocomplete: 'off', spellcheck: false });
    const shown = input.value;
    return { input, read: () => (input.value === shown ? original : input.value) };
}

/** An empty field removes an option that has no default. @param {Api.Option} option @param {unknown} value @returns {Control} */
function stringControl(option, value) {
    const { input, read } = textInput(option.name, String(value ?? ''));
    return { element: el('div', 'control text', input), read: () => read() || (option.default === null ? null : '') };
}

/** @param {Api.Source} source */
function sourceRow(source) {
    const stored = typeof source === 'string' ? { queue: source, where: '' } : source;
    const queue = textInput('Source queue', stored.queue, 'Queue'), where = textInput('Source condition', stored.where, 'Its own where');
    /** @type {HTMLElement} */
    const element = el('div', 'control source', queue.input, where.input, button('Remove', () => element.remove()));
    return { element, input: queue.input, read: () => (where.read() ? { queue: queue.read(), where: where.read() } : queue.read()) };
}

/** A condition without a queue is sent too, so that the broker names the missing part.
 * @param {Api.Option} option @param {unknown} value @returns {Control} */
function sourcesControl({ name }, value) {
    const rows = /** @type {Api.Source[]} */ (value ?? []).map(sourceRow);
    const add = button('Add a source', () => {
        const row = sourceRow('');
        rows.push(row);
        add.before(row.element);
        row.input.focus();
    });
    const element = el('div', { className: 'sources', role: 'group', ariaLabel: name }, rows.map((row) => row.element), add);
    function read() {
        const sources = rows.filter((row) => element.contains(row.element)).map((row) => row.read()).filter((source) => source !== '');
        return sources.length > 0 ? sources : null;
    }
    return { element, read };
}

/** @param {Api.Option} option @param {unknown} value @returns {Control} */
function choiceControl({ name, choices, default: usual, inherits }, value) {
    const select = el('select', { ariaLabel: name }, el('option', { value: '' }, `${inherits ? 'Inherit' : 'Default'} (${usual})`),
        choices?.map((word) => el('option', { value: word, selected: word === value }, word)));
    return { element: el('div', 'control', select), read: () => select.value || null };
}

/** Half a rate is sent too, so that the broker names the missing part.
 * @param {Api.Option} option @param {unknown} value @returns {Control} */
function rateControl({ name, default: usual, inherits }, value) {
    const rate = /** @type {Api.Rate | undefined} */ (value || undefined), inherited = /** @type {Api.Rate | null} */ (usual);
    const messages = numberInput(`${name} messages`, rate?.messages, String(inherited?.messages ?? ''));
    const seconds = numberInput(`${name} seconds`, rate?.perSeconds, String(inherited?.perSeconds ?? ''));
    const unlimited = el('input', { type: 'checkbox', checked: value === false });
    const fields = el('div', 'control rate', messages, 'per', seconds, 'seconds');
    unlimited.onchange = () => { fields.inert = unlimited.checked; };
    fields.inert = unlimited.checked;
    function read() {
        if (unlimited.checked) return false;
        return messages.value.trim() || seconds.value.trim() ? { messages: numberIn(messages), perSeconds: numberIn(seconds) } : null;
    }
    return { element: inherits ? el('div', 'stack', fields, el('label', 'control', unlimited, 'No limit')) : fields, read };
}

const CONTROLS = {
    integer: integerControl, boolean: booleanControl, string: stringControl,
    choice: choiceControl, rate: rateControl, sources: sourcesControl,
};

/** The limits of 32 bits are not worth a mention, nor is a minimum of 0 alone. @param {Api.Option} option */
function range({ type, min = 0, max = 0 }) {
    if (type !== 'integer') return '';
    if (max < 2 ** 31 - 1) return `From ${number(min)} to ${number(max)}.`;
    return min > 0 ? `At least ${number(min)}.` : '';
}

/** @param {Api.Option} option */
function explanation(option) {
    const { description, needsOption } = option;
    return [description, range(option), needsOption && `Needs ${needsOption}.`].filter(Boolean).join(' ');
}

/** The broker checks the values. changes() gives only those that differ from `stored`, so that someone
 * else's change to another option survives.
 * @param {Api.Option[]} described
 * @param {Record<string, unknown>} stored
 * @param {object} [part]
 * @param {string[]} [part.names] the options to show
 * @param {Record<string, unknown>} [part.proposed] values that are filled in, and count as changes */
export function optionFields(described, stored, { names, proposed = {} } = {}) {
    const options = described.filter(({ name }) => names?.includes(name) ?? true);
    const fields = options.map((option) => {
        const { name } = option, type = option.format ?? option.type;
        const unchanged = CONTROLS[type](option, stored[name]);
        const control = name in proposed ? CONTROLS[type](option, proposed[name]) : unchanged;
        return { option, ...control, before: JSON.stringify(unchanged.read()) };
    });
    const changes = () => Object.fromEntries(fields.filter(({ read, before }) => JSON.stringify(read()) !== before).map(({ option, read }) => [option.name, read()]));
    const sections = [...new Set(options.map(({ section }) => section))];
    return {
        element: el('div', 'stack', sections.map((section) => el('fieldset', '',
            sections.length > 1 && el('legend', '', section),
            fields.filter(({ option }) => option.section === section).map(({ option, element }) => el('div', 'option',
                el('div', '', el('code', '', option.name), el('p', 'muted', explanation(option))), element))))),
        changes,
    };
}

/** The fields of a new queue. Those that the user has not changed show the defaults of the chosen profile.
 * @param {Api.Option[]} described */
export function newQueueFields(described) {
    const hostProfile = described.find(({ name }) => name === 'profile')?.default;
    const ofJobs = described.map((option) => (option.name === 'profile' ? option : { ...option, default: option.jobsDefault ?? option.default }));
    /** @param {Record<string, unknown>} proposed */
    const build = (proposed) => optionFields((proposed.profile ?? hostProfile) === 'jobs' ? ofJobs : described, {}, { proposed });
    let form = build({});
    const element = el('div', '', form.element);
    const profileSelect = () => /** @type {HTMLElement} */ (element.querySelector('[aria-label=profile]'));
    element.onchange = ({ target }) => {
        if (target !== profileSelect()) return;
        form = build(form.changes());
        element.replaceChildren(form.element);
        profileSelect().focus();
    };
    return { element, changes: () => form.changes() };
}
