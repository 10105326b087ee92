// The tables of ephemeral queues.
import { literal } from './sql.mjs';

const TIMES = {
    queue: ['ephemeral_queues', 'used_at', 'id'],
    groups: ['ephemeral_cursors', 'used_at', 'queue_id'],
    messages: ['ephemeral_messages', 'created_at', 'queue_id'],
    leases: ['ephemeral_leases', 'expires_at', 'queue_id'],
};

/* Makes a part of the queue a day older. part: a key of TIMES. */
export function ageEphemeral(instance, queue, part) {
    const [table, time, id] = TIMES[part];
    return instance.psql(`update queen.${table} set ${time} = ${time} - interval '1 day'
        where ${id} = (select id from queen.ephemeral_queues where name = ${literal(queue)})`);
}

/* The stored payloads of all ephemeral queues, as Buffers. */
export async function ephemeralPayloads(instance) {
    const rows = JSON.parse(await instance.psql("select coalesce(json_agg(encode(payload, 'hex')), '[]') from queen.ephemeral_messages"));
    return rows.map((hex) => Buffer.from(hex, 'hex'));
}
