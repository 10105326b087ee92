// One message: its payload, each group's progress, and its traces.
import { get, path } from '../core/api.js';
import { number, offsetText } from '../core/format.js';
import { el } from '../ui/dom.js';
import { panel } from '../ui/panel.js';
import { badge, card, empty, facts, groupLink, heading, link, queueLink, time } from '../ui/parts.js';
import { payload } from '../ui/payload.js';
import { table } from '../ui/table.js';
import { TRACE_COLUMNS } from './traces.js';

/** @param {Api.Message} message */
function details(message) {
    const { queue, partition, consumerGroups = [], lastErrors = [] } = message;
    return el('div', 'stack',
        el('div', 'columns',
            card('Details', facts({
                'Status': badge(message.status),
                'Error': message.errorMessage,
                'Attempts': message.attempts !== undefined && number(message.attempts),
                'Next retry': message.nextRetryAt && time(message.nextRetryAt),
                'Queue': queueLink(queue),
                'Partition': link(partition, 'queue', { queue, partition }),
                'Offset': offsetText(message.offset),
                'Pushed': time(message.createdAt),
                'Message id': message.id,
                'Replay of': message.replayOf?.transactionId,
                'Trace id': message.traceId,
                'Producer': message.producerSub,
            })),
            card('Payload', message.payloadAvailable ? payload(message, 'data') : empty('The payload is not available.'))),
        message.headers && card('Headers', payload(message, 'headers')),
        consumerGroups.length > 0 && card('Groups', table(consumerGroups, [
            ['Group', (row) => groupLink(queue, row.name, partition)],
            ['Progress', (row) => badge(row.state ?? (row.consumed ? 'consumed' : 'pending'))],
            ['Leased until', (row) => time(row.leaseExpiresAt)],
            ['Last error', (row) => lastErrors.find(({ consumerGroup }) => consumerGroup === row.name)?.error],
        ])));
}

/** @param {Record<string, string>} query */
export function messagePage({ partitionId, transactionId, offset }) {
    return [
        heading(transactionId, 'Message'),
        panel(() => get(path`messages/${partitionId}/${transactionId}`, { offset }), details),
        card('Traces', panel(
            () => get(path`traces/${partitionId}/${transactionId}`),
            ({ traces }) => (traces.length > 0 ? table(/** @type {Api.Trace[]} */ (traces), TRACE_COLUMNS) : empty('No consumer has recorded a trace for this message.')))),
    ];
}
