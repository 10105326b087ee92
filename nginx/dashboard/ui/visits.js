// Shows a page, and keeps the latest ones, so that Back and Forward return to each as it was left.
import { byId, fill } from './dom.js';
import { tellPanels } from './panel.js';

/** @typedef {{nodes: Node[], scrollY: number, lifetime: AbortController}} Visit */

const KEPT = 10;

/** @type {Map<number, Visit>} By the mark in their entry of the browser's history, oldest first. */
const visits = new Map();
/** @type {Visit | undefined} */
let current;

/** Runs `cleanUp` once the current page can no longer be returned to. @param {() => void} cleanUp */
export const whenDropped = (cleanUp) => current?.lifetime.signal.addEventListener('abort', cleanUp);

/** @param {number} kept how many of the latest pages stay */
export function dropVisits(kept = 0) {
    for (const [mark, visit] of visits) {
        if (visits.size <= kept) return;
        visits.delete(mark);
        visit.lifetime.abort();
    }
}

/** @param {() => import('./dom.js').Content} render called unless this entry of the history has a page that is kept */
export function showPage(render) {
    const main = byId('page');
    tellPanels('leave');
    for (const dialog of document.querySelectorAll('dialog')) dialog.close();
    if (history.state === null) history.replaceState(Math.random(), '');
    const kept = visits.get(history.state);
    current = kept ?? { nodes: [], scrollY: 0, lifetime: new AbortController() };
    visits.delete(history.state);
    visits.set(history.state, current);
    dropVisits(KEPT);
    main.focus({ preventScroll: true });
    current.nodes = [...fill(main, kept?.nodes ?? render()).childNodes];
    document.title = `${main.querySelector('h1')?.textContent} · Queen`;
    scrollTo(0, current.scrollY);
    if (kept) tellPanels('return');
}

history.scrollRestoration = 'manual';
// This precedes the listener of main.js, whose menu may scroll the page.
addEventListener('hashchange', () => {
    if (current) current.scrollY = scrollY;
});
