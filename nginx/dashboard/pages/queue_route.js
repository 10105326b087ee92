// What a queue reads and who reads it, and the findings about both.
import { seekToOffset, setGroupPaused } from '../actions/group.js';
import { editMaxSize, editSources, mayConfigure } from '../actions/options.js';
import { OBSTACLES } from '../core/findings.js';
import { NONE, number, since } from '../core/format.js';
import { mayWrite } from '../core/session.js';
import { action } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { badge, buttons, card, groupLink, link, notice, queueLink } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {Api.RouteLink} row @param {string} reader whose diagnosis has the remedy */
function state({ obstacle, obstacleDetail, lag }, reader) {
    if (!obstacle) return badge(lag > 0 ? 'copying' : 'up_to_date');
    return [link(badge(obstacle), 'queue', { queue: reader, tab: 'diagnosis' }), obstacleDetail && el('p', 'muted', obstacleDetail)];
}

/** @param {Api.RouteLink} row */
const condition = ({ where }) => (where === null ? el('span', 'muted', 'Every message') : el('code', '', where));

/** @param {'Source' | 'Reader'} role @param {Api.RouteLink[]} rows @param {Api.RouteCount[] | undefined} counts
 * @param {string} queue the page's own @param {import('../ui/dom.js').Content[]} more */
function routeCard(role, rows, counts, queue, ...more) {
    const countsOf = (/** @type {Api.RouteLink} */ row) => counts?.find((entry) => entry.queue === row.queue && entry.group === undefined);
    const element = card(`${role}s`, table(rows, [
        [role, (row) => queueLink(row.queue)],
        ['Condition', condition],
        ['Lag', (row) => number(row.lag), 'figure'],
        ['Oldest unread', ({ oldestUnconsumedAt: oldest }) => (oldest ? since(oldest) : NONE), 'figure'],
        ['Judged', (row) => number(countsOf(row)?.judged ?? 0), 'figure'],
        ['Matched', (row) => number(countsOf(row)?.matched ?? 0), 'figure'],
        ['Duplicates', (row) => number(row.duplicates), 'figure'],
        ['State', (row) => state(row, role === 'Reader' ? row.queue : queue)],
    ]), ...more);
    element.classList.add('route');
    return element;
}

/** How far the conditions are. What their groups have consumed is on the tab Groups.
 * @param {Api.RouteLink[]} rows @param {Api.RouteCount[] | undefined} counts @param {string} queue */
function filterCard(rows, counts, queue) {
    const countsOf = (/** @type {Api.RouteLink} */ row) => counts?.find((entry) => entry.group === row.group);
    const element = card('Filtered groups', table(rows, [
        ['Group', (row) => groupLink(queue, row.group ?? null)],
        ['Condition', condition],
        ['Not judged yet', (row) => number(row.lag), 'figure'],
        ['Judged', (row) => number(countsOf(row)?.judged ?? 0), 'figure'],
        ['Matched', (row) => number(countsOf(row)?.matched ?? 0), 'figure'],
        rows.some((row) => row.obstacle) && ['Obstacle', (row) => row.obstacle && state(row, queue)],
    ]));
    element.classList.add('route');
    return element;
}

/** @param {string} queue @param {Api.Queue} found */
export function routeCards(queue, { route: { from, partitionBy, readers = [] } = {}, routeCounts, options }) {
    const queues = readers.filter(({ group }) => group === undefined), groups = readers.filter(({ group }) => group !== undefined);
    return [
        from && routeCard('Source', from, routeCounts?.from, queue,
            partitionBy !== undefined && el('p', 'muted', 'partitionBy: ', el('code', '', partitionBy)),
            options.dedupBy !== undefined && el('p', 'muted', 'dedupBy: ', el('code', '', String(options.dedupBy))),
            mayConfigure(options) && buttons(action('Edit sources', () => editSources(queue)))),
        queues.length > 0 && routeCard('Reader', queues, routeCounts?.readers, queue),
        groups.length > 0 && filterCard(groups, routeCounts?.readers, queue),
    ];
}

/** @param {{state: string}} finding @returns {finding is Api.ReaderFinding} */
export const isAboutReader = (finding) => 'source' in finding;

/** @param {Api.ReaderFinding} finding */
function tone({ state: name, obstacle }) {
    if (name === 'expired_unread' || (obstacle && obstacle in OBSTACLES)) return 'bad';
    return name === 'reader_empty' ? 'info' : 'warn';
}

/** @param {string} queue the finding's reader or its source @param {Api.ReaderFinding} finding
 * @param {boolean} configurable the user may change the options of `queue` */
export function readerNotice(queue, finding, configurable) {
    const { reader, source, groups: [group], obstacle, seek } = finding;
    return notice(tone(finding), [badge(finding.state), ` ${finding.explanation} ${finding.remedy}`], [
        seek && mayWrite() && action('Seek past it', () => seekToOffset(source, group, seek)),
        obstacle === 'full' && queue === reader && configurable && action('Change maxSize', () => editMaxSize(reader)),
        obstacle === 'group_paused' && queue === reader && mayWrite() && action('Resume group', () => setGroupPaused(source, group, false)),
        queue === reader ? link('Open the source', 'queue', { queue: source }) : link('Open the reader', 'queue', { queue: reader }),
    ]);
}
