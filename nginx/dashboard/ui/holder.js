// The name of the consumer that holds a lease.
import { el } from './dom.js';

/** @param {string | null | undefined} holder */
export function holderName(holder) {
    return holder ? el('span', { className: 'id', title: holder }, holder) : null;
}
