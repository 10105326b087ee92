// Asks the broker who the user is, then shows the page that the address names.
import { address, currentAddress } from './core/address.js';
import { ApiError, get, mayPass } from './core/api.js';
import { errorText } from './core/format.js';
import { isGranted, manages } from './core/grants.js';
import { MIN_PAUSE_MS } from './core/pace.js';
import { session } from './core/session.js';
import { accountControls, signInPage } from './pages/account.js';
import { blocksPage } from './pages/blocks.js';
import { deadLettersPage, reasonPage } from './pages/dead_letters.js';
import { flowPage } from './pages/flow.js';
import { grantsPage, hasOwnGrants } from './pages/grants.js';
import { groupPage } from './pages/group.js';
import { groupsPage } from './pages/groups.js';
import { jobPage } from './pages/job.js';
import { jobOverviewPage } from './pages/job_overview.js';
import { kvPage, namespacePage } from './pages/kv.js';
import { messagePage } from './pages/message.js';
import { messagesPage } from './pages/messages.js';
import { overviewPage } from './pages/overview.js';
import { queuePage } from './pages/queue.js';
import { queuesPage } from './pages/queues.js';
import { schedulesPage } from './pages/schedules.js';
import { searchPage } from './pages/search.js';
import { systemPage } from './pages/system.js';
import { tenantLabel } from './pages/tenant.js';
import { timersPage } from './pages/timers.js';
import { tracePage, tracesPage } from './pages/traces.js';
import { workerPage, workersPage } from './pages/workers.js';
import { toast } from './ui/dialog.js';
import { byId, fill } from './ui/dom.js';
import { refresh } from './ui/panel.js';
import { button, heading, link, navLink, notice } from './ui/parts.js';
import { restoreTheme, themeButton } from './ui/theme.js';
import { dropVisits, showPage } from './ui/visits.js';

/** @import {Content} from './ui/dom.js' */

/** The menu. An entry leads to the first of its pages. A caller who manages no queue can open only the entries that are `byGrant`.
 * @type {{title: string, pages: Record<string, (query: Record<string, string>) => Content>, shown?: (caller: Api.Caller) => boolean, byGrant?: boolean}[]} */
const SECTIONS = [
    { title: 'Overview', pages: { overview: overviewPage } },
    { title: 'Queues', pages: { queues: queuesPage, queue: queuePage, job: jobPage } },
    { title: 'Jobs', pages: { jobs: jobOverviewPage, flow: flowPage } },
    { title: 'Job workers', pages: { workers: workersPage, worker: workerPage } },
    { title: 'Consumer groups', pages: { groups: groupsPage, group: groupPage } },
    { title: 'Messages', pages: { messages: messagesPage, message: messagePage } },
    { title: 'Search', pages: { search: searchPage } },
    { title: 'Traces', pages: { traces: tracesPage, trace: tracePage }, shown: (caller) => !caller.confined },
    { title: 'Dead letters', pages: { 'dead-letters': deadLettersPage, reason: reasonPage } },
    { title: 'Timers', pages: { timers: timersPage }, shown: () => isGranted('timers', 'read'), byGrant: true },
    { title: 'Schedules', pages: { schedules: schedulesPage } },
    { title: 'Key/value', pages: { kv: kvPage, namespace: namespacePage }, shown: () => isGranted('kv', 'read'), byGrant: true },
    { title: 'Grants', pages: { grants: grantsPage }, shown: hasOwnGrants, byGrant: true },
    { title: 'Blocks', pages: { blocks: blocksPage }, shown: (caller) => !caller.confined && (caller.authenticated || caller.tenant !== null) },
    { title: 'System', pages: { system: systemPage }, shown: (caller) => caller.seesHosts },
];

function navigate() {
    const { caller } = session, { page, query } = currentAddress();
    if (!caller) return;
    const offered = SECTIONS.filter(({ shown, byGrant }) => (byGrant || manages()) && (shown?.(caller) ?? true));
    const current = SECTIONS.find(({ pages }) => Object.hasOwn(pages, page));
    if (current && !offered.includes(current) && (current.byGrant || !manages())) {
        location.replace(address(manages() ? 'overview' : 'grants'));
        return;
    }
    fill(byId('pages'), offered
        .map((section) => navLink(section.title, address(Object.keys(section.pages)[0]), section === current)));
    byId('pages').querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' }); // on a phone, the menu scrolls sideways
    showPage(() => current?.pages[page](query) ?? heading('Page not found', link('Go to the overview', 'overview')));
}

let nextStart = 0;

async function start() {
    clearTimeout(nextStart);
    session.caller = null;
    try {
        const caller = await get('whoami');
        if (caller.role === 'write-only') await get('resources/overview'); // its refusal names the roles that can read
        session.caller = caller;
        fill(byId('account'), accountControls(caller, start), button('Refresh', () => refresh()), themeButton());
        fill(byId('tenant'), tenantLabel(caller));
        dropVisits(); // they may be those of another user or tenant
        navigate();
    } catch (error) {
        const refused = error instanceof ApiError && (error.status === 401 || error.status === 403);
        dropVisits();
        fill(byId('pages'));
        fill(byId('tenant'));
        fill(byId('account'), themeButton());
        showPage(() => (refused ? signInPage(error, start)
            : [heading('Unavailable', ''), notice('bad', errorText(error), button('Try again', start))]));
        document.querySelector('input')?.focus();
        if (mayPass(error)) startLater();
    }
}

function startLater() {
    nextStart = setTimeout(() => (document.hidden ? startLater() : start()), MIN_PAUSE_MS);
}

/** @param {KeyboardEvent} event */
function focusSearch(event) {
    if (event.key !== '/' || document.activeElement?.matches('input, textarea, select')) return;
    event.preventDefault();
    byId('page').querySelector('input')?.focus();
}

addEventListener('hashchange', navigate);
addEventListener('keydown', focusSearch);
addEventListener('queen-unauthorized', () => session.caller && start());
addEventListener('queen-warning', (event) => toast(/** @type {CustomEvent} */ (event).detail, 'warn'));
restoreTheme();
// An older browser would round large numbers. It keeps the note in index.html.
if ('rawJSON' in JSON) start();
