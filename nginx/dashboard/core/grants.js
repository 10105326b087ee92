// What the grants of a confined caller allow. Any other caller has only the limits of its role.
import { session } from './session.js';

/** @typedef {'queue' | 'kv' | 'timers'} Kind */

/** A final * matches any ending, and an absent pattern everything. @param {string | undefined} pattern @param {string} name */
export const covers = (pattern, name) => pattern === undefined || (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern);

/** The one name that a pattern matches, or '' if it matches many. */
export const onlyName = (pattern = '*') => (pattern.endsWith('*') ? '' : pattern);

/** @param {Kind} kind @param {string} op */
export const grantsFor = (kind, op) => (session.caller?.grants ?? []).filter((grant) => kind in grant && grant.ops.includes(op));

/** @param {Kind} kind @param {string} op @param {Partial<Record<Kind | 'key' | 'partition', string>>} [names] without them, any grant of the op will do */
export function isGranted(kind, op, names = {}) {
    const wanted = /** @type {[keyof typeof names, string][]} */ (Object.entries(names));
    return !session.caller?.confined || grantsFor(kind, op).some((grant) => wanted.every(([field, name]) => covers(grant[field], name)));
}

/** The lists and pages of queues need this. @param {string} [queue] absent for any queue */
export const manages = (queue) => isGranted('queue', 'manage', queue === undefined ? {} : { queue });
