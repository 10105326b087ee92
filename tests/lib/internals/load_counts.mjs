// All that a load asks of PostgreSQL: its statements, from pg_stat_statements, and their rows, from the plans that auto_explain logs.
// The views pg_stat_*_tables cannot give the rows: they learn of a session's work up to ten seconds late.
import { KINDS as DATA_PLANE } from './statement_counts.mjs';

/** A statement belongs to the first kind that matches its text. */
const KINDS = {
    ...DATA_PLANE,
    delayedPushes: /log_push_delayed_v/,
    fires: /log_timers_fire_v/,
    outboxReads: /outbox_read_v/,
    outboxStores: /outbox_(store|delay)_v/,
};
/** The keeper also runs these by the clock, so they count only in a load that gives them work. */
const ONLY_BESIDE = { fires: 'delayedPushes', outboxReads: 'outboxStores' };
/** These sessions and statements run by the clock, whatever the load. They count only if they are of one of the KINDS. */
const BACKGROUND_SESSIONS = /^(psql|queen-(keeper|hosts|dedup|reclaim|spool|timers|probe) .*)$/;
export const BACKGROUND_STATEMENTS = /(group_activity_add|lease_holders_add|list_polls_add|parked_add|queues_limited|sessions_progress|worker_beat)_v/;
/** A process opens another connection when a statement has waited for one, so the machine's speed decides whether this runs. */
export const SESSION_SET_UP = /pg_postmaster_start_time|warm_session_v/;

/** The statement that reads a queue's options, as countLoad() names it. */
export const QUEUE_READ = 'queue_get_v1';

/** @typedef {{psql: (sql: string) => Promise<string>, log: () => string}} Server
 * @typedef {object} Counts
 * @property {number} calls of statements that a client sent
 * @property {number} fetched rows that they read from tables, with those that a filter dropped
 * @property {number} written rows that they offered to an insert, update or delete
 * @property {number} buffers
 * @typedef {object} LoadCounts
 * @property {Record<string, number>} statements calls by kind, without zeros; a statement of no kind has its function's name
 * @property {Record<string, Counts>} byKind
 * @property {Counts} total
 * @property {number} seconds that it took, for a bound on work that may repeat at an interval */

/** @param {any} node of a plan @returns {{fetched: number, written: number}} */
function rowsOf(node) {
    const children = node.Plans ?? [], rows = { fetched: 0, written: 0 };
    const all = (/** @type {any} */ of, /** @type {string} */ figure) => Math.round((of?.[figure] ?? 0) * (of?.['Actual Loops'] ?? 0));
    if (node['Node Type'] === 'ModifyTable') rows.written = all(children.find((/** @type {any} */ child) => child['Parent Relationship'] === 'Outer'), 'Actual Rows');
    else if (node['Relation Name']) rows.fetched = all(node, 'Actual Rows') + all(node, 'Rows Removed by Filter');
    return children.map(rowsOf).reduce((sum, { fetched, written }) => ({ fetched: sum.fetched + fetched, written: sum.written + written }), rows);
}

/** A nested statement is logged with the id of the statement that the client sent.
 * @param {string} log @returns {Map<string, {fetched: number, written: number, background: boolean}>} by that id */
function loggedRows(log) {
    const byId = new Map();
    for (const [, id, session, json] of log.matchAll(/^<(-?\d+) (.*?)> LOG: {2}duration: [^\n]* plan:\n(\t\{\n[^]*?\n\t\})$/gm)) {
        const { fetched, written } = rowsOf(JSON.parse(json).Plan), sum = byId.get(id) ?? { fetched: 0, written: 0, background: true };
        byId.set(id, { fetched: sum.fetched + fetched, written: sum.written + written, background: sum.background && BACKGROUND_SESSIONS.test(session) });
    }
    return byId;
}

/** A session reads the new setting before its next statement. @param {Server} server @param {boolean} on */
async function logPlans(server, on) {
    const value = on ? '0' : '-1';
    await server.psql(`alter system set auto_explain.log_min_duration = ${value}`);
    await server.psql('select pg_reload_conf()');
    for (let tries = 0; await server.psql('show auto_explain.log_min_duration') !== value; tries++) {
        if (tries > 1000) throw new Error('PostgreSQL has not reloaded its settings');
    }
}

/** Resolves to the totals of what ran during work(), on a server with the settings COUNTING.
 * @param {Server} server @param {() => Promise<unknown>} work @returns {Promise<LoadCounts>} */
export async function countLoad(server, work) {
    const logged = server.log().length;
    await logPlans(server, true);
    const began = performance.now();
    await server.psql('select pg_stat_statements_reset()');
    let ran, seconds;
    try {
        await work();
        ran = await server.psql('select json_agg(json_build_array(queryid::text, query, calls, shared_blks_hit + shared_blks_read)) from pg_stat_statements');
        seconds = (performance.now() - began) / 1000;
    } finally {
        await logPlans(server, false);
    }
    const rows = loggedRows(server.log().slice(logged)), none = { calls: 0, fetched: 0, written: 0, buffers: 0 };
    const byKind = {}, total = { ...none }, statements = JSON.parse(ran);
    const kindOf = (/** @type {string} */ text) => Object.keys(KINDS).find((name) => KINDS[name].test(text));
    const kinds = new Set(statements.map((/** @type {string[]} */ [, text]) => kindOf(text)));
    for (const [id, text, calls, buffers] of statements) {
        const kind = kindOf(text);
        if (kind in ONLY_BESIDE && !kinds.has(ONLY_BESIDE[kind])) continue;
        const { fetched = 0, written = 0, background = true } = rows.get(id) ?? {}; // only a utility statement has no plan
        if (!kind && (background || BACKGROUND_STATEMENTS.test(text) || SESSION_SET_UP.test(text))) continue;
        for (const sum of [total, byKind[kind ?? /queen\.(\w+)/.exec(text)?.[1] ?? text] ??= { ...none }]) {
            for (const [figure, count] of Object.entries({ calls, fetched, written, buffers })) sum[figure] += count;
        }
    }
    return { statements: Object.fromEntries(Object.entries(byKind).map(([kind, { calls }]) => [kind, calls])), byKind, total, seconds };
}
