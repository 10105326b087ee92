// A part of a page that loads its own data and shows the loading and error states.
import { errorText } from '../core/format.js';
import { pacer } from '../core/pace.js';
import { el, fill } from './dom.js';
import { button, notice } from './parts.js';

/** @import {Content} from './dom.js' */

/** Reloads the panels of the page, or those inside an element. @param {ParentNode} within */
export function refresh(within = document) {
    for (const element of within.querySelectorAll('.panel')) element.dispatchEvent(new Event('refresh'));
}

/** Tells a control from its twins in other rows. @param {Element} control */
const identity = (control) => `${control.closest('tr, article, section')?.firstElementChild?.textContent}\n${control.textContent}`;

/** @param {HTMLElement} element @param {Content} content */
function fillKeepingFocus(element, content) {
    const focused = element.querySelector(':focus');
    const wanted = focused && identity(focused);
    fill(element, content);
    if (!wanted) return;
    const twin = [...element.querySelectorAll('a, button:enabled, input')].find((control) => identity(control) === wanted);
    (twin instanceof HTMLElement ? twin : element).focus({ preventScroll: true });
}

/** An update would be unseen, or would disturb a dialog, a click or a selection. @param {HTMLElement} element */
function shouldWait(element) {
    const selection = getSelection();
    return document.hidden || document.querySelector('dialog') !== null || element.matches(':active')
        || (selection?.isCollapsed === false && element.contains(selection.anchorNode));
}

/** A live panel polls until it leaves the document. When a poll fails, the last data stays, dimmed.
 * @template T @param {() => Promise<T>} load @param {(data: T) => Content} render */
export function panel(load, render, { live = false, firstPauseMs = 0 } = {}) {
    const problem = el('div', '');
    const body = el('div', { tabIndex: -1 });
    const element = el('div', 'panel', problem, body);
    const pauseAfter = pacer();
    let timer = 0, latest = 0;

    async function update() {
        const turn = ++latest, started = performance.now();
        clearTimeout(timer);
        element.ariaBusy = 'true';
        try {
            const data = await load();
            if (turn !== latest) return;
            fillKeepingFocus(body, render(data));
            fill(problem);
        } catch (error) {
            if (turn !== latest) return;
            fill(problem, notice('bad', errorText(error), button('Try again', () => refresh())));
        }
        body.inert = problem.hasChildNodes();
        element.ariaBusy = 'false';
        const pauseMs = pauseAfter(performance.now() - started);
        if (live) timer = setTimeout(poll, (turn === 1 && firstPauseMs) || pauseMs);
    }

    function poll() {
        if (!element.isConnected) return;
        if (shouldWait(element)) timer = setTimeout(poll, 1000);
        else update();
    }

    fill(problem, el('p', 'empty', 'Loading…'));
    element.addEventListener('refresh', update);
    update();
    return element;
}
