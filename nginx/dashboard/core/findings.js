// What needs attention, in words, each with the page that has its remedy.
import { count, DEFAULT_GROUP, duration, groupName } from './format.js';

/** @typedef {{tone: 'bad' | 'warn', title: string, subject?: string, group?: import('./address.js').Query, text: string, remedy: string, page: string, query?: import('./address.js').Query}} Advice */

const DOCTOR = 'Run queenctl doctor on the host.';
export const FLOW_REMEDY = 'Replay its dead jobs, or run or cancel the held job.';

/** The faults that hold a reading queue up. @type {Record<string, string>} */
export const OBSTACLES = {
    full: 'The reader is full',
    no_key: 'A keeper lacks an encryption key',
    unreadable: 'A keeper cannot read the source',
    write_failed: 'The copies cannot be stored',
    not_copying: 'No keeper is copying',
};

/** @param {string} kind @param {string} state */
const restart = (kind, state) => `The ${kind} ${state === 'stalled' ? 'is frozen' : 'does not run'}. Read its log and restart it; queenctl status lists the processes.`;

/** The faults of the host that serves the page. @param {Api.Health} health @returns {Advice[]} */
export function hostAdvice({ database, schema, connections, workers, keeper, flusher, storage, draining }) {
    /** @type {[boolean, Advice['tone'], string, string, string][]} */
    const checks = [
        [database !== 'connected', 'bad', 'database down', 'PostgreSQL does not answer, so nothing is delivered.', `Start PostgreSQL, or correct QUEEN_DATABASE_URL. ${DOCTOR}`],
        [database === 'connected' && schema !== 'ready', 'bad', `schema ${schema}`, 'This host cannot use the database.', DOCTOR],
        [database === 'connected' && connections !== undefined, 'bad', `connections ${connections}`, 'A process of this host gets no connection to PostgreSQL.', DOCTOR],
        [storage === 'full', 'bad', 'disk full', 'Pushes are refused.', 'Delete or clear queues, purge dead letters, turn on retention, or add space.'],
        [keeper !== 'running', 'bad', `keeper ${keeper}`, 'This host fires no timers or schedules, runs no retention and does not drain its spool.', restart('keeper', keeper)],
        [workers === 'stalled', 'bad', 'worker stalled', 'A worker of this host does not answer its requests.', restart('worker', workers)],
        [draining === true, 'warn', 'draining', 'This host fails its health check, and its balancer uses the others.', 'Restart it, or run queen drain --undo.'],
        [flusher !== 'running', 'warn', `flusher ${flusher}`, 'This host cannot combine acks, so they may be slower.', restart('flusher', flusher)],
    ];
    return checks.filter(([applies]) => applies).map(([, tone, title, text, remedy]) => ({ tone, title, text, remedy, page: 'system' }));
}

/** Jobs that stay where they are until somebody acts. @param {{state: string}} finding */
export const isAlarm = ({ state }) => ['no_worker', 'worker_stuck', 'flow_blocked'].includes(state);

/** The same, or jobs that wait for another queue. @param {{state: string}} finding */
export const stopsJobs = ({ state }) => isAlarm({ state }) || state === 'starved' || state === 'flow_paused';

/** Leaves out what only follows from a missing worker.
 * @template {{state: string, queue?: string | null, consumerGroup?: string | null}} Found @param {Found[]} findings */
export function withoutRepeats(findings) {
    const unpolled = findings.filter(({ state }) => state === 'no_worker');
    return findings.filter(({ state, queue, consumerGroup }) => !unpolled.some((found) => found.queue === queue
        && (state === 'no_consumer' || (state === 'lagging' && found.consumerGroup === consumerGroup))));
}

/** The items of each key, in the order in which the keys first appear. @template Item @param {Item[]} items @param {(item: Item) => string} keyOf */
export function groupBy(items, keyOf) {
    return [...new Set(items.map(keyOf))].map((key) => items.filter((item) => keyOf(item) === key));
}

/** @param {Api.Finding} finding @returns {Advice} */
export function queueAdvice({ state, queue, consumerGroup, count: amount, oldestSeconds, flowKey, reader, obstacle }) {
    const messages = count(amount ?? 0, 'message'), age = duration(oldestSeconds);
    const subject = [queue, consumerGroup !== DEFAULT_GROUP && consumerGroup && (reader ? groupName(consumerGroup) : `group ${consumerGroup}`)].filter(Boolean).join(', ');
    const overdue = (/** @type {string} */ noun) => `${count(amount ?? 0, noun)} overdue, by up to ${age}. Check that a keeper runs and that firing is on.`;
    /** @type {Record<string, [Advice['tone'], string, string, string?, Advice['query']?]>} */
    const advice = {
        pop_maintenance: ['bad', 'No consumer receives messages.', 'End maintenance', 'system'],
        push_maintenance: ['bad', 'New messages wait in the spool. A host without one refuses them.', 'End maintenance', 'system'],
        no_worker: ['bad', `${amount ? `${count(amount, 'job')} ready` : 'Jobs have expired'}, and no worker has asked for one in ${age}. Start or restart a worker.`, 'See its job workers', 'queue', { tab: 'workers' }],
        flow_blocked: ['bad', `A failed job blocks the key ${flowKey}${amount && amount > 1 ? `, one of ${count(amount, 'blocked key')}` : ''}. ${FLOW_REMEDY}`,
            'Open the flow', 'flow', { key: flowKey, queue: null }],
        crash_loop: ['bad', `Leases keep expiring, and block ${messages}.`, 'Find the poison message'],
        duplicate_step: ['bad', `A consumer's transaction is rolled back as a duplicate, and blocks ${messages}.`, 'See the remedy'],
        jobs_failing: ['bad', `Most of the recent jobs have failed: ${count(amount ?? 0, 'job')} are dead or will be retried.`, 'See the errors', 'jobs'],
        reader_stuck: ['bad', `${OBSTACLES[obstacle ?? ''] ?? 'It is held up'}, with ${messages} unread for up to ${age}.`, 'See the remedy', 'queue', { queue: reader, consumerGroup: null }],
        full: ['bad', `Pushes are refused, with ${messages} pending.`, 'Make room'],
        timers_overdue: ['bad', overdue('timer'), 'Show the timers', 'timers'],
        schedules_overdue: ['bad', overdue('schedule'), 'Show the schedules', 'schedules'],
        no_consumer: ['bad', `Nobody reads this queue, where ${messages} ${amount === 1 ? 'has' : 'have'} gone unread for up to ${age}. Start a consumer, or check the queue's name.`, 'See the remedy'],
        expired_unread: ['bad', `${messages} expired unread, the newest in the last hour. A limit or a forced truncation deleted them. ${reader ? 'Remove what holds the reader up' : 'Start or speed up the consumers'}.`, 'See why'],
        schedules_blocked: ['warn', `Ticks of ${count(amount ?? 0, 'schedule')} are skipped, because the last job has waited ${age} for a consumer`
            + `${consumerGroup === DEFAULT_GROUP ? ' in the default group' : ''}. Start one${consumerGroup ? ', or remove the group if it is not used' : ''}.`, 'See the remedy'],
        defaults_differ: ['warn', `The hosts differ in ${count(amount ?? 0, 'QUEEN_DEFAULT_* setting')}, so they treat queues differently. queenctl doctor names them.`, 'Show this host', 'system'],
        slow_consumer: ['warn', 'Acks arrive after the lease has ended, so work is done twice.', 'See the remedy'],
        lagging: ['warn', `Up to ${age} behind, with ${messages} in late partitions.`, 'See why'],
        paused: ['warn', `Nothing is delivered, with ${messages} pending.`, 'Resume the queue'],
        group_paused: ['warn', `Nothing is delivered, with ${messages} pending.`, 'Resume the group'],
        retries_waiting: ['warn', `${messages} will be retried after a pause.`, 'See the retries', 'queue', { tab: null, state: 'retrying' }],
        dead_letters: ['warn', `${count(amount ?? 0, 'dead letter')}, the newest from the last hour.`, 'Replay or purge', 'dead-letters'],
    };
    const [tone, text, remedy, page = 'queue', more] = advice[state];
    const group = queue && consumerGroup ? { queue, consumerGroup } : undefined;
    return { tone, title: state.replaceAll('_', ' '), subject, group, text, remedy, page, query: { queue, consumerGroup, ...more } };
}
