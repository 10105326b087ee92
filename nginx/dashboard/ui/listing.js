// A list that the broker filters and pages. The browser holds one page at a time, whose number is in the address.
import { currentAddress, updateAddress } from '../core/address.js';
import { get } from '../core/api.js';
import { DEFAULT_GROUP, groupName, isReaderGroup, number } from '../core/format.js';
import { manages } from '../core/grants.js';
import { lookBack, nextStart, pageNumber, pageParameter, startsUpTo, unseenRows } from '../core/paging.js';
import { el, fill } from './dom.js';
import { panel, refresh } from './panel.js';
import { buttons, choice, empty, field, formValues } from './parts.js';

/** @import {Content} from './dom.js' */

const TYPING_PAUSE_MS = 250;

/** Fields whose values are kept in the address. @param {Content} filters @param {() => void} changed called when typing pauses */
export function filterForm(filters, changed) {
    const form = el('form', { className: 'filters', role: 'search' }, filters);
    let typing = 0;
    form.onsubmit = (event) => event.preventDefault();
    form.oninput = () => {
        updateAddress(formValues(form));
        clearTimeout(typing);
        typing = setTimeout(changed, TYPING_PAUSE_MS);
    };
    return form;
}

/** The range that a page shows, and the buttons that turn it. A list of one page has none.
 * @param {{offset: number, end: number, total?: number, more: boolean}} range
 * @param {() => void} previous @param {() => void} next */
export function pageFooter({ offset, end, total, more }, previous, next) {
    return (more || offset > 0) && el('footer', 'pager',
        el('span', 'muted', end > offset && [`${number(offset + 1)}–${number(end)}`, total !== undefined && ` of ${number(total)}`]),
        buttons(
            el('button', { disabled: offset === 0, onclick: previous }, 'Previous'),
            el('button', { disabled: !more, onclick: next }, 'Next')));
}

/** Without a total, a nextAfter or more, a full page is taken to have a successor.
 * A list that grows at its top gives its first row's time as `newest`. The following pages get that as `after`, and list nothing newer.
 * @template Row @typedef {{rows: Row[], total?: number, nextAfter?: string | null, newest?: string, more?: boolean, above?: Content}} Page */

/** @template Row
 * @param {object} options
 * @param {Content} [options.filters] fields, whose values are kept in the address
 * @param {(filters: Record<string, string>, page: {limit: number, offset: number}, after?: string) => Promise<Page<Row>>} options.load
 * @param {(rows: Row[]) => Content} options.render
 * @param {string | HTMLElement} options.nothing the empty state, or its text
 * @param {(row: Row) => unknown} [options.keyOf] for a list whose order changes: a page leaves out the rows of the earlier ones
 * @param {number} [options.limit]
 * @param {boolean} [options.live]
 * @param {number} [options.firstPauseMs] */
export function listing({ filters, load, render, nothing, keyOf, limit = 25, live, firstPauseMs }) {
    const form = filterForm(filters, () => turnTo([{ offset: 0 }]));
    /** @type {(import('../core/paging.js').Start & {after?: string})[]} Where this page and the earlier ones start, last first. */
    let starts = [{ offset: 0 }];
    /** The page that the address has named, until the list has reached it or its own end. */
    let wanted = pageNumber(currentAddress().query.page);

    /** @param {typeof starts} target */
    function settleOn(target) {
        starts = target;
        wanted = 1;
        if (element.isConnected) updateAddress({ page: pageParameter(starts) });
    }

    /** @param {typeof starts} target */
    function turnTo(target) {
        settleOn(target);
        refresh(element);
    }

    /** A list that is paged by key is read page by page. In any other, the first page tells enough. */
    async function findWanted() {
        /** @type {typeof starts} */
        let found = [{ offset: 0 }];
        while (found.length < wanted) {
            const { offset, after } = found[0];
            const { rows, total = Infinity, nextAfter, newest } = await load(formValues(form), { limit, offset }, after);
            if (nextAfter === null || (rows.length === 0 && !nextAfter)) break;
            if (nextAfter === undefined) {
                found = startsUpTo(Math.min(wanted, Math.ceil(total / limit) || 1), limit).map((start) => ({ ...start, after: start.offset > 0 ? newest : undefined }));
                break;
            }
            found = [{ offset: offset + rows.length, after: nextAfter }, ...found];
        }
        if (wanted > 1) settleOn(found); // unless the user has changed a filter meanwhile
    }

    /** @returns {Promise<Page<Row>>} */
    async function loadPage() {
        if (wanted > 1) await findWanted();
        const start = starts[0], { offset, after } = start, back = lookBack(start);
        const page = await load(formValues(form), { limit: limit + back, offset: offset - back }, after);
        if (!keyOf || back === 0) return page;
        const rows = unseenRows(start, page.rows, keyOf);
        const more = page.more ?? (page.total === undefined ? page.rows.length === limit + back : offset + limit < page.total);
        return { ...page, rows: rows.slice(0, limit), more: more || rows.length > limit };
    }

    /** @param {Page<Row>} page */
    function pager({ rows, total, nextAfter, newest, more }) {
        const shown = starts, { offset, after } = shown[0], end = offset + rows.length;
        more ??= total === undefined ? rows.length === limit : end < total;
        if (nextAfter !== undefined) more = nextAfter !== null;
        return pageFooter({ offset, end, total, more },
            () => turnTo(shown.slice(1)),
            () => turnTo([{ ...nextStart(shown[0], rows, keyOf), after: nextAfter ?? after ?? newest }, ...shown]));
    }

    function emptyState() {
        if (starts.length > 1) return empty('There are no more.');
        return typeof nothing === 'string' ? empty(nothing) : nothing;
    }

    const element = el('div', 'card', filters && form, panel(
        loadPage,
        (page) => el('div', '', page.above,
            page.rows.length > 0 ? render(page.rows) : emptyState(), pager(page)),
        { live, firstPauseMs }));
    return element;
}

/** The filters of the lists of queues, partitions and groups. @param {Record<string, string>} query @param {Record<string, string>} [moreSorts] */
export function searchAndSort({ search = '', sort }, moreSorts = {}) {
    return [field('Search', 'search', { type: 'search', value: search }), choice('Sort by', 'sort', { pending: 'Most pending', name: 'Name', ...moreSorts }, sort)];
}

/** A filter for a whole name. @param {string} label @param {string} name @param {Record<string, string>} query */
export function exactFilter(label, name, query) {
    return field(label, name, { type: 'search', value: query[name] ?? '', placeholder: 'Exact name' });
}

/** The user sees and types a group as the pages name it. @param {Record<string, string>} query */
export function groupFilter({ consumerGroup = '' }) {
    const sent = el('input', { type: 'hidden', name: 'consumerGroup', value: consumerGroup });
    const label = field('Group', '', { type: 'search', value: isReaderGroup(consumerGroup) ? consumerGroup : groupName(consumerGroup), placeholder: 'Exact name' });
    const input = /** @type {HTMLInputElement} */ (label.lastChild);
    input.oninput = () => {
        sent.value = input.value === groupName(DEFAULT_GROUP) ? DEFAULT_GROUP : input.value;
    };
    return [label, sent];
}

/** A filter for one queue, which suggests names while the user types. @param {Record<string, string>} query */
export function queueFilter(query) {
    const label = exactFilter('Queue', 'queue', query), suggestions = el('datalist', { id: 'queue-names' });
    const input = /** @type {HTMLInputElement} */ (label.lastChild);
    let typing = 0;

    async function suggest() {
        /** @type {{queues: Api.QueueRow[]}} The list itself reports a broker that does not answer. */
        const { queues } = await get('resources/queues', { search: input.value, limit: 10 }).catch(() => ({ queues: [] }));
        fill(suggestions, queues.map(({ name }) => el('option', { value: name })));
    }

    if (!manages()) return [label];
    input.setAttribute('list', suggestions.id);
    input.onfocus = input.oninput = () => {
        clearTimeout(typing);
        typing = setTimeout(suggest, TYPING_PAUSE_MS);
    };
    return [label, suggestions];
}
