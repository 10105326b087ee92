// Keeps the focus on the same control of the same row while a part of the page is drawn anew.
// It never passes to another row: without its control it goes to the row, and without that to the panel.

const ROWS = 'tr, article, .finding, .notice, section';
const CONTROLS = 'a, button:enabled, input, select';
const NAMING_CELLS = ':scope > :is(:first-child, [data-title="Queue"], [data-title="Group"], [data-title="Partition"])';

/** A link's address names more than its text does, and stays when a count changes. @param {Element} cell */
const cellName = (cell) => cell.querySelector('a')?.hash ?? cell.firstChild?.textContent;

/** A table's row is named by its first cell and its queue, group and partition. Any other is named by its first part.
 * @param {Element} row */
function rowName(row) {
    if (!row.matches('tr')) return row.ariaLabel ?? row.firstElementChild?.textContent ?? '';
    return JSON.stringify([row.closest('section')?.ariaLabel, ...[...row.querySelectorAll(NAMING_CELLS)].map(cellName)]);
}

/** Leaves out figures such as "3 messages" and "1 h 5 min", which change in a sentence. @param {Element} row */
const looseRowName = (row) => rowName(row).replace(/(?: [\d,.]+ \p{L}+)+/gu, '');

/** A preview is named by its column alone, because its text is data. @param {Element} control */
function controlName(control) {
    const label = control instanceof HTMLAnchorElement ? control.hash : control.ariaLabel ?? control.getAttribute('name') ?? control.textContent;
    return JSON.stringify([control.closest('td')?.dataset.title, control.tagName, control.matches('.preview') || label]);
}

/** @param {Element} within @param {Element} row @returns {() => Element | undefined} finds the row's successor */
function rowFinder(within, row) {
    /** @param {typeof rowName} nameOf @param {string} name */
    const named = (nameOf, name) => [...within.querySelectorAll(ROWS)].filter((other) => nameOf(other) === name);
    const exact = rowName(row), loose = looseRowName(row), looseIsUnique = named(looseRowName, loose).length === 1;
    const twins = named(rowName, exact);
    return () => {
        const found = looseIsUnique && named(rowName, exact).length === 0 ? named(looseRowName, loose) : named(rowName, exact);
        return found.length === twins.length ? found[twins.indexOf(row)] : undefined;
    };
}

/** Notes where the focus is. The result puts it back, unless something else has the focus by then.
 * @param {Element} within @returns {(() => void) | undefined} nothing if the focus is elsewhere */
export function rememberFocus(within) {
    const focused = document.activeElement;
    if (!focused || focused === within || !within.contains(focused)) return undefined;
    const row = focused.closest(ROWS), findRow = row && row !== within && within.contains(row) && rowFinder(within, row);
    const name = controlName(focused), panel = focused.closest('.panel > [tabindex]');

    /** @param {Element} scope */
    const alike = (scope) => [...scope.querySelectorAll(CONTROLS)]
        .filter((control) => controlName(control) === name && (findRow || !scope.contains(control.closest(ROWS)) || control.closest(ROWS) === scope));
    const rank = alike(findRow ? row : within).indexOf(focused);

    return () => {
        if (document.activeElement !== document.body && !document.activeElement?.closest('[inert]')) return;
        const scope = findRow ? findRow() : within;
        const target = focused.isConnected ? focused : scope && (alike(scope)[rank] ?? (findRow && scope)) || panel;
        if (!(target instanceof HTMLElement)) return;
        if (!target.matches(CONTROLS)) target.tabIndex = -1;
        target.focus({ preventScroll: true });
    };
}
