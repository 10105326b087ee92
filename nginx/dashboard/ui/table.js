// Tables, described by their columns.
import { NONE } from '../core/format.js';
import { el } from './dom.js';

/** @template Row
 * @typedef {[title: string, cell: (row: Row) => import('./dom.js').Content, kind?: 'figure' | 'actions']} Column */

/** @template Row @param {Row[]} rows @param {(Column<NoInfer<Row>> | false)[]} wanted false leaves a column out */
export function table(rows, wanted) {
    const columns = wanted.filter((column) => column !== false);
    const titles = columns.map(([title, , kind = '']) => el('th', { scope: 'col', className: kind }, title));
    const cells = (/** @type {Row} */ row) => columns.map(([title, cell, kind = '']) => {
        const element = el('td', kind, cell(row) ?? NONE);
        element.dataset.title = title; // a narrow screen shows it in place of the head
        return element;
    });
    return el('div', 'scroll', el('table', '',
        el('thead', '', el('tr', '', titles)),
        el('tbody', '', rows.map((row) => el('tr', '', cells(row))))));
}
