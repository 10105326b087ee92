// A part of a page that loads its own data and shows the loading and error states.
import { errorText, localTime } from '../core/format.js';
import { el, fill } from './dom.js';
import { button, notice } from './parts.js';

/** @import {Content} from './dom.js' */

const MIN_PAUSE_MS = 5000;
const MAX_PAUSE_MS = 900_000;
const UNANNOUNCED_PAUSE_MS = 60_000;
const PAUSE_PER_BUSY_MS = 50;

/** A slow answer lengthens the pause, so that watching a large broker stays cheap. @param {number} busyMs */
const pollPause = (busyMs) => Math.min(Math.max(MIN_PAUSE_MS, busyMs * PAUSE_PER_BUSY_MS), MAX_PAUSE_MS);

/** When each panel with a long pause will update. @type {WeakMap<Element, number>} */
const lateUpdates = new WeakMap();
const slowNotice = el('div', '');

/** A slow broker slows all panels, so the page has one notice for them. */
function announceLateUpdates() {
    const late = [...document.querySelectorAll('.panel')].filter((element) => lateUpdates.has(element));
    if (late.length === 0) return slowNotice.remove();
    const last = Math.max(...late.map((element) => lateUpdates.get(element) ?? 0));
    fill(slowNotice, notice('warn', `This was slow to load, so parts of the page are not updated until ${localTime(last)}.`, button('Update now', () => refresh())));
    document.querySelector('main > .heading')?.after(slowNotice);
}

/** Reloads the panels of the page, or those inside an element. @param {ParentNode} within */
export function refresh(within = document) {
    for (const element of within.querySelectorAll('.panel')) element.dispatchEvent(new Event('refresh'));
}

/** Tells a control from its twins in other rows. @param {Element} control */
const identity = (control) => `${control.closest('tr, article')?.firstElementChild?.textContent}\n${control.textContent}`;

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
        if (live) pollAfter((turn === 1 && firstPauseMs) || pollPause(performance.now() - started));
    }

    /** @param {number} pauseMs */
    function pollAfter(pauseMs) {
        timer = setTimeout(poll, pauseMs);
        if (pauseMs > UNANNOUNCED_PAUSE_MS) lateUpdates.set(element, Date.now() + pauseMs);
        else if (!lateUpdates.delete(element)) return;
        announceLateUpdates();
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
