// Tables, described by their columns.
import { NONE } from '../core/format.js';
import { el } from './dom.js';

/** @template Row
 * @typedef {[title: string, cell: (row: Row) => import('./dom.js').Content, kind?: 'figure' | 'actions']} Column */

/** Marks a table as crowded while it would not fit. The ruler has no height, so the mark does not resize it.
 * @param {HTMLTableElement} element */
function fitted(element) {
    const ruler = el('div', ''), frame = el('div', 'scroll', element, ruler);
    new ResizeObserver(() => {
        frame.classList.remove('crowded');
        frame.classList.toggle('crowded', frame.scrollWidth > frame.clientWidth);
    }).observe(ruler);
    return frame;
}

/** @template Row @param {Row[]} rows @param {(Column<NoInfer<Row>> | false)[]} wanted false leaves a column out */
export function table(rows, wanted) {
    const columns = wanted.filter((column) => column !== false);
    const titles = columns.map(([title, , kind = '']) => el('th', { scope: 'col', className: kind }, title));
    const cells = (/** @type {Row} */ row) => columns.map(([title, cell, kind = '']) => {
        const element = el('td', kind, cell(row) ?? NONE);
        element.dataset.title = title; // a narrow screen shows it in place of the head
        return element;
    });
    return fitted(el('table', '',
        el('thead', '', el('tr', '', titles)),
        el('tbody', '', rows.map((row) => el('tr', '', cells(row))))));
}
