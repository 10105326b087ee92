// The grants of a confined caller, each with the way to what it allows.
import { pushMessage } from '../actions/queue.js';
import { address } from '../core/address.js';
import { get } from '../core/api.js';
import { duration, groupName, groupPhrase, number } from '../core/format.js';
import { covers, manages, onlyName } from '../core/grants.js';
import { mayWrite, session } from '../core/session.js';
import { action, ask, show } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { buttons, empty, field, heading } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** The part of a pattern that every match has. */
const stem = (pattern = '') => pattern.replace(/\*$/, '');

/** Asks for the name if the pattern matches many. @param {string} noun @param {string} pattern @param {(name: string) => unknown} use */
function withName(noun, pattern, use) {
    if (onlyName(pattern)) return use(pattern);
    return ask({
        title: `Which ${noun}?`,
        body: field(`A name that matches ${pattern}`, 'name', { value: stem(pattern), required: true }),
        confirm: 'Open',
        async run({ name }) {
            if (!covers(pattern, name)) throw new Error(`The name must start with ${stem(pattern)}.`);
            await use(name);
            return () => {};
        },
    });
}

/** @param {string} queue @param {string} [consumerGroup] absent for all */
async function showBacklog(queue, consumerGroup) {
    /** @type {{groups: Api.Group[]}} */
    const { groups } = await get('consumer-groups', { queue, consumerGroup, count: true, limit: 100 });
    show(`Backlog of ${queue}`, groups.length === 0 ? empty('No groups found. A group appears with its first pop.') : table(groups, [
        ['Group', (row) => groupName(row.name)],
        ['Pending', (row) => number(row.totalLag ?? 0), 'figure'],
        ['Oldest pending', (row) => duration(row.totalLag ? row.maxTimeLag : null), 'figure'],
    ]));
}

/** @param {Api.Grant} grant */
function grantButtons({ queue = '', kv, timers, partition, group, key, ops }) {
    /** @param {string} page @param {import('../core/address.js').Query} query */
    const open = (page, query) => location.assign(address(page, query));
    const backlog = (/** @type {string} */ name) => (group ? withName('group', group, (chosen) => showBacklog(name, chosen)) : showBacklog(name));
    if (kv) return ops.includes('read') && action('Open keys', () => withName('namespace', kv, (namespace) => open('namespace', { namespace, prefix: stem(key) })));
    if (timers) return ops.includes('read') && action('Open timers', () => withName('queue', timers, (name) => open('timers', { queue: name, key: onlyName(key) })));
    if (ops.includes('manage')) return action('Open queue', () => withName('queue', queue, (name) => open('queue', { queue: name })));
    return [
        ops.includes('consume') && !partition && action('Show backlog', () => withName('queue', queue, backlog)),
        ops.includes('produce') && mayWrite() && action('Push a test message', () => pushMessage(stem(queue), stem(partition))),
    ];
}

/** @param {Api.Grant} grant */
function narrowing({ partition, group, key }) {
    const parts = [partition && `partition ${partition}`, group && groupPhrase(group, 'group '), key && `key ${key}`];
    return parts.filter(Boolean).join(', ') || null;
}

/** @param {Api.Grant[]} grants */
export function grantCard(grants) {
    return el('div', 'card', grants.length === 0 ? empty('You have no grant that allows anything.') : table(grants, [
        ['For', ({ queue, kv, timers }) => (queue ? `Queue ${queue}` : kv ? `Keys of ${kv}` : `Timers of ${timers}`)],
        ['Only', narrowing],
        ['Allows', ({ ops }) => ops.join(', ')],
        ['', (grant) => buttons(grantButtons(grant)), 'actions'],
    ]));
}

/** Whether a grant goes beyond the queues that the caller manages, which have their own pages. */
export const hasOwnGrants = () => !manages() || (session.caller?.grants ?? []).some(({ queue, timers, kv }) => kv || !manages(queue ?? timers));

export function grantsPage() {
    return [
        heading('Grants', ['What you may use, within your role.', !manages() && ' The pages of queues need a token that was made with --queue.']),
        grantCard(session.caller?.grants ?? []),
    ];
}
