// The small pieces that pages are made of.
import { address } from '../core/address.js';
import { DEFAULT_GROUP, groupName, localTime, NONE, number } from '../core/format.js';
import { el } from './dom.js';

/** @import {Content} from './dom.js' */
/** @import {Query} from '../core/address.js' */

/** @param {Content} text @param {string} page @param {Query} [query] */
export const link = (text, page, query) => el('a', { href: address(page, query) }, text);

/** @param {string} text @param {string} href @param {boolean} current */
export const navLink = (text, href, current) => el('a', { href, ariaCurrent: current ? 'page' : null }, text);

const LONG_NAME = 40;

/** Lets a long name, such as a task's import path, wrap after its dots. @param {string} name */
const wrappable = (name) => (name.length > LONG_NAME ? name.split(/(?<=\.)/).flatMap((part) => [part, el('wbr', '')]) : name);

/** @param {string} queue @param {Query} [view] */
export const queueLink = (queue, view) => link(wrappable(queue), 'queue', { queue, ...view });

/** @param {string} queue @param {string | null} group @param {string} [partition] the only one to list on the group's page */
export const groupLink = (queue, group, partition) => link(groupName(group), 'group', { queue, consumerGroup: group ?? DEFAULT_GROUP, partition });

/** The queue that receives what a reader's group reads. @param {{reader?: string}} group */
export const readerLink = ({ reader }) => reader !== undefined && link('Open the reader', 'queue', { queue: reader });

/** @param {string} partitionId @param {string | null} transactionId @param {number | null} [offset] chooses among messages with that id */
export function messageLink(partitionId, transactionId, offset) {
    if (!transactionId) return NONE;
    return el('a', { className: 'id', title: transactionId, href: address('message', { partitionId, transactionId, offset }) }, transactionId);
}

/** A count that opens what it counts. @param {import('../core/format.js').Figure} amount @param {string} page @param {Query} query */
export const countLink = (amount, page, query, text = number(amount)) => (amount ? link(text, page, query) : text);

/** @param {number} amount @param {Query} query */
export const deadLetterLink = (amount, query) => (amount > 0 ? link(el('span', 'alarming', number(amount)), 'dead-letters', query) : '0');

/** @param {string} text @param {() => unknown} onclick */
export const button = (text, onclick, className = '') => el('button', { type: 'button', className, onclick }, text);

/** @param {Content[]} content */
export const buttons = (...content) => el('div', 'buttons', ...content);

/** @param {string} title @param {Content} subtitle @param {Content[]} actions */
export function heading(title, subtitle, ...actions) {
    return el('header', 'heading', el('div', '', el('h1', '', title), el('p', 'muted', subtitle)), buttons(...actions));
}

/** @param {string} title @param {Content[]} content */
export const card = (title, ...content) => el('section', { className: 'card', ariaLabel: title }, el('h2', '', title), ...content);

/** @param {string} text */
export const empty = (text) => el('p', 'empty', text);

/** @param {'info' | 'warn' | 'bad'} tone @param {Content} text @param {Content} [action] */
export function notice(tone, text, action) {
    return el('div', { className: `notice ${tone}`, role: tone === 'bad' ? 'alert' : 'note' }, el('p', '', text), action);
}

/** @type {Record<string, string>} */
const TONES = {
    completed: 'good', caught_up: 'good', running: 'good', processing: 'info', leased: 'info', maintenance: 'warn', retry_pause: 'warn', retries_waiting: 'warn',
    retrying: 'bad', lease_expired: 'bad', dead_letter: 'bad', stopped: 'bad', crash_loop: 'bad', overdue: 'bad', schedules_overdue: 'bad', full: 'bad',
    paused: 'warn', group_paused: 'warn', queue_paused: 'warn', max_concurrency: 'info', rate_limit: 'info', blocked: 'warn', schedules_blocked: 'warn',
    no_consumer: 'bad', no_worker: 'bad', flow_blocked: 'bad', flow_held: 'info', flow_paused: 'warn', starved: 'warn', working: 'good', stopping: 'warn', lost: 'bad',
    reader_behind: 'warn', reader_no_match: 'warn', reader_empty: 'info', awaiting_copy: 'info',
    no_key: 'bad', unreadable: 'bad', write_failed: 'bad', not_copying: 'bad', source_paused: 'warn', push_maintenance: 'warn',
    duplicate_step: 'bad', expired_unread: 'bad', worker_stuck: 'bad', stuck: 'bad', dead: 'bad', failing: 'warn',
    delivered_singly: 'warn', hot_partition: 'warn', consumers_busy: 'warn',
};

/** @param {string} state */
export const badge = (state) => el('span', `badge ${TONES[state] ?? ''}`, state.replaceAll('_', ' '));

/** For a queue or group with ready jobs that nobody polls for. @param {string} queue @param {{noWorker?: boolean}} row */
export const noWorkerBadge = (queue, { noWorker }) => noWorker && [' ', el('a', {
    className: 'badge bad', title: 'Jobs are ready, and nobody asks for them. Start or restart a worker.', href: address('queue', { queue, tab: 'workers' }),
}, 'no worker')];

/** Marks a filtered group, and shows its condition. @param {{filtered?: boolean, where?: string}} group */
export const filterMark = ({ filtered, where }) => filtered && el('div', 'filter-mark', badge('filtered'), ' ', el('code', '', where));

/** @param {string | null | undefined} value */
export const time = (value) => value && el('time', { dateTime: value, title: value }, localTime(value));

/** Labelled values. Those without a value are left out.
 * @param {Record<string, Content>} values @param {'facts' | 'tiles' | 'inline'} layout */
export function facts(values, layout = 'facts') {
    return el('dl', layout, Object.entries(values).map(([label, value]) => value && el('div', '', el('dt', '', label), el('dd', '', value))));
}

/** What an action that moves a cursor will do. @param {Api.Effects} effects @param {Record<string, Content>} [more] */
export function cursorEffects({ skipped, redelivered }, more) {
    return facts({ 'Messages skipped': number(skipped), 'Messages delivered again': number(redelivered), ...more });
}

/** @param {string} label @param {string} name @param {Partial<HTMLInputElement>} [properties] */
export function field(label, name, properties = {}) {
    const input = el('input', { name, autocomplete: 'off', spellcheck: false, ...properties });
    if (input.type === 'datetime-local' && properties.value) showMoment(input, properties.value);
    return el('label', '', label, input);
}

/** The field keeps the exact moment until it is edited, because a local time can occur twice.
 * @param {HTMLInputElement} input @param {string} text a time, in any zone */
function showMoment(input, text) {
    const moment = new Date(text);
    if (Number.isNaN(moment.getTime())) return;
    if (moment.getSeconds() > 0) input.step = '1';
    input.value = localTime(text);
    input.dataset.moment = moment.toISOString();
    input.addEventListener('input', () => delete input.dataset.moment);
}

/** @param {string} label @param {string} name @param {string} value */
export function textField(label, name, value, rows = 8, required = true) {
    return el('label', '', label, el('textarea', { name, value, rows, spellcheck: false, required }));
}

/** @param {string} label @param {string} name @param {Record<string, string>} options labels by value */
export function choice(label, name, options, chosen = '') {
    const items = Object.entries(options).map(([value, text]) => el('option', { value, selected: value === chosen }, text));
    return el('label', '', label, el('select', { name, ariaLabel: label }, items));
}

/** Times are given in UTC, so that they mean the same in a shared address. @param {HTMLFormElement} form */
export function formValues(form) {
    const values = Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, String(value)]));
    for (const { type, name, value, dataset } of form.querySelectorAll('input')) {
        if (type === 'datetime-local' && value) values[name] = dataset.moment ?? new Date(value).toJSON() ?? value;
    }
    return values;
}
