// The page and its parameters live in the address, as #/page?name=value.
import { DEFAULT_GROUP } from './format.js';

/** @typedef {Record<string, string | number | boolean | null | undefined>} Query */

/** Leaves out empty values. @param {Query} query */
export function queryText(query) {
    const pairs = Object.entries(query).flatMap(([name, value]) => (value == null || value === '' ? [] : `${name}=${encodeURIComponent(value)}`));
    return pairs.length > 0 ? `?${pairs.join('&')}` : '';
}

/** @param {string} page @param {Query} [query] */
export function address(page, query = {}) {
    return `#/${page}${queryText(query.consumerGroup === DEFAULT_GROUP ? { ...query, consumerGroup: null, defaultGroup: true } : query)}`;
}

export function currentAddress() {
    const [page, ...rest] = location.hash.slice(2).split('?');
    const { defaultGroup, ...query } = Object.fromEntries(new URLSearchParams(rest.join('?')));
    if (defaultGroup) query.consumerGroup = DEFAULT_GROUP;
    return { page: page || 'overview', query };
}

/** Changes parameters without leaving the page. @param {Query} changes */
export function updateAddress(changes) {
    const { page, query } = currentAddress();
    history.replaceState(history.state, '', address(page, { ...query, ...changes }));
}
