// The host that serves this page, and the database. The host's figures need no database.
import { get, post } from '../core/api.js';
import { bytes, duration, number, percent } from '../core/format.js';
import { isAdmin } from '../core/session.js';
import { action, ask } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { panel } from '../ui/panel.js';
import { badge, buttons, card, facts, heading, notice } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { hostRemedies } from './attention.js';

const MAINTENANCE = {
    push: { route: 'system/maintenance', effect: 'Every host keeps new messages in its spool until you end it. A host without one refuses them.' },
    pop: { route: 'system/maintenance/pop', effect: 'No consumer of any queue receives messages until you end it.' },
};

/** @param {'push' | 'pop'} kind @param {boolean} on */
function maintenanceButton(kind, on) {
    const verb = on ? 'End' : 'Start', title = `${verb} ${kind} maintenance`;
    return action(title, () => ask({
        title: `${title}?`,
        body: on ? 'Normal service resumes on every host.' : MAINTENANCE[kind].effect,
        confirm: verb,
        danger: !on,
        spansTenants: true,
        async run() {
            await post(MAINTENANCE[kind].route, { enabled: !on });
            return `Turned ${kind} maintenance ${on ? 'off' : 'on'}.`;
        },
    }), on ? 'primary' : '');
}

/** @param {Api.Host} host */
function hostFigures({ counters, slots, maintenance, spoolEnabled }) {
    return el('div', 'stack',
        facts({
            'Registry hit rate': percent(100 * counters.ack_registry_hits / (counters.ack_registry_hits + counters.ack_registry_misses)),
            'Ack rows / commit': number(counters.flusher_rows / counters.flusher_commits),
            'Push rows / commit': number(counters.push_segments / counters.push_commits),
            'Waiting polls': number(counters.pop_parked),
            'Server errors': number(counters.responses_5xx),
            'Memory': bytes(counters.rss_bytes),
        }, 'tiles'),
        el('div', 'columns',
            card('Processes', table(slots, [
                ['Process', (row) => row.kind],
                ['State', (row) => badge(row.alive ? 'running' : 'stopped')],
                ['PID', (row) => String(row.pid), 'figure'],
                ['Uptime', (row) => duration(row.uptimeMs / 1000), 'figure'],
            ])),
            card('Spool and maintenance',
                spoolEnabled === false && el('p', '', 'The spool is off. Pushes get 503 during an outage or push maintenance.'),
                counters.spool_broken > 0 && notice('bad', 'The spool cannot be written. Check the disk.'),
                facts({
                    'Messages in the spool': `${number(counters.spool_pending)} (${bytes(counters.spool_pending_bytes)})`,
                    'Messages drained': number(counters.spool_drained),
                    'Failed files': number(counters.spool_failed_files),
                    'Push': badge(maintenance.push ? 'maintenance' : 'running'),
                    'Pop': badge(maintenance.pop ? 'maintenance' : 'running'),
                }),
                buttons(maintenanceButton('push', maintenance.push), maintenanceButton('pop', maintenance.pop)))));
}

/** @param {Api.Database} stats */
function databaseFigures({ database, databaseCache, tableSizes }) {
    return el('div', 'columns',
        card('Database', facts({
            'Name': database,
            'Size of the tables': bytes(tableSizes.reduce((sum, { totalBytes }) => sum + totalBytes, 0)),
            'Connections': number(databaseCache.connections),
            'Cache hit rate': percent(databaseCache.hitRatio),
            'Commits': number(databaseCache.commits),
            'Deadlocks': number(databaseCache.deadlocks),
        })),
        card('Largest tables', table(tableSizes.slice(0, 5), [
            ['Table', (row) => row.table],
            ['Total', (row) => bytes(row.totalBytes), 'figure'],
            ['Indexes', (row) => bytes(row.indexBytes), 'figure'],
        ])));
}

export function systemPage() {
    return [
        heading('System', 'The host that serves this page, since its start, and the shared database.'),
        hostRemedies(),
        isAdmin() ? panel(() => get('system/shared-state'), hostFigures, { live: true }) : notice('warn', "The host's figures need the admin role."),
        panel(() => get('analytics/postgres-stats'), databaseFigures, { live: true }),
    ];
}
