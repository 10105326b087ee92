// A part of a page that loads its own data and shows the loading and error states.
import { ApiError, mayPass } from '../core/api.js';
import { errorText } from '../core/format.js';
import { pacer } from '../core/pace.js';
import { el, fill } from './dom.js';
import { rememberFocus } from './focus.js';
import { button, notice } from './parts.js';

/** @import {Content} from './dom.js' */

/** @param {'refresh' | 'leave' | 'return'} event the last two concern the whole page @param {ParentNode} within */
export function tellPanels(event, within = document) {
    for (const element of within.querySelectorAll('.panel')) element.dispatchEvent(new Event(event));
}

/** Reloads the panels of the page, or those inside an element. @param {ParentNode} [within] */
export const refresh = (within) => tellPanels('refresh', within);

/** An update would be unseen, or would disturb a dialog, a click or a selection. @param {HTMLElement} element */
function shouldWait(element) {
    const selection = getSelection();
    return document.hidden || document.querySelector('dialog') !== null || element.matches(':active')
        || (selection?.isCollapsed === false && element.contains(selection.anchorNode));
}

/** A live panel polls until it leaves the document, and any other while its failure may pass.
 * When a load fails, the last data stays, dimmed, unless it no longer exists.
 * While the panel of a page's `subject` does not find it, the style sheet hides the page's buttons and its other parts.
 * @template T @param {() => Promise<T>} load @param {(data: T) => Content} render */
export function panel(load, render, { live = false, firstPauseMs = 0, subject = false } = {}) {
    const problem = el('div', '');
    const body = el('div', { tabIndex: -1 });
    const element = el('div', 'panel', problem, body);
    const pauseAfter = pacer();
    let timer = 0, latest = 0;
    /** @type {ReturnType<typeof rememberFocus>} Kept through failures, because dimmed data cannot have the focus. */
    let restoreFocus;

    async function update() {
        const turn = ++latest, started = performance.now();
        let again = live;
        clearTimeout(timer);
        element.ariaBusy = 'true';
        try {
            const data = await load();
            if (turn !== latest) return;
            restoreFocus = rememberFocus(body) ?? restoreFocus; // render() may move elements
            body.inert = false;
            fill(body, render(data));
            fill(problem);
            element.classList.remove('gone');
            restoreFocus?.();
            restoreFocus = undefined;
        } catch (error) {
            if (turn !== latest) return;
            restoreFocus = rememberFocus(body) ?? restoreFocus;
            fill(problem, notice('bad', errorText(error), button('Try again', () => refresh())));
            body.inert = true;
            again ||= mayPass(error);
            if (error instanceof ApiError && error.status === 404) {
                fill(body);
                element.classList.toggle('gone', subject);
            }
        }
        element.ariaBusy = 'false';
        const pauseMs = pauseAfter(performance.now() - started);
        if (again) timer = setTimeout(poll, (turn === 1 && firstPauseMs) || pauseMs);
    }

    function poll() {
        if (!element.isConnected) return;
        if (shouldWait(element)) timer = setTimeout(poll, 1000);
        else update();
    }

    fill(problem, el('p', 'empty', 'Loading…'));
    element.addEventListener('refresh', update);
    element.addEventListener('return', update);
    update();
    return element;
}
