// The ticked jobs of a list. They stay ticked when the list updates or turns a page.
import { changesFor, selectionButtons, stateButtons } from '../actions/jobs.js';
import { el, fill } from '../ui/dom.js';
import { button, buttons } from '../ui/parts.js';

/** @param {Api.Job} job */
const keyOf = ({ id, transactionId, partitionId, offset }) => JSON.stringify([id, transactionId, partitionId, offset]);

/** @param {import('../actions/jobs.js').Scope} scope @param {string} state the one whose jobs may all be changed at once, or ''
 * @param {Api.Job[]} rows the jobs on the page @param {Map<string, Api.Job>} selected kept by the caller between updates
 * @param {string} cause narrows the change of all jobs to those with this error */
export function jobSelection(scope, state, rows, selected, cause) {
    const open = rows.filter((job) => job.transactionId && changesFor(job).length > 0);
    const boxes = new Map(open.map((job) => [job, checkbox(`Select ${job.transactionId}`, [job])]));
    const all = checkbox('Select page', open), actions = buttons();

    /** @param {string} ariaLabel @param {Api.Job[]} jobs @returns {HTMLInputElement} */
    function checkbox(ariaLabel, jobs) {
        const box = el('input', { type: 'checkbox', ariaLabel });
        box.onchange = () => select(jobs, box.checked);
        return box;
    }

    /** @param {Api.Job[]} jobs @param {boolean} wanted */
    function select(jobs, wanted) {
        for (const job of jobs) {
            if (wanted) selected.set(keyOf(job), job);
            else selected.delete(keyOf(job));
        }
        for (const [job, box] of boxes) box.checked = selected.has(keyOf(job));
        const chosen = [...selected.values()], ticked = open.filter((job) => selected.has(keyOf(job))).length;
        all.checked = ticked > 0 && ticked === open.length;
        all.indeterminate = ticked > 0 && !all.checked;
        fill(actions, chosen.length === 0 ? stateButtons(scope, state, cause)
            : [selectionButtons(scope, chosen, deselect), button('Clear selection', () => select(chosen, false))]);
    }

    /** @param {Api.Job} job */
    function deselect(job) {
        select([job], false);
    }

    select(rows.filter((job) => selected.has(keyOf(job))), true); // takes over their new states
    const bar = open.length + selected.size > 0 && el('div', 'job-selection', el('label', 'tick', all, 'Select page'), actions);
    return { bar, boxes, deselect };
}
