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

/* Deletes all ephemeral queues, and has the statements planned on empty tables.
 * Resolves to the pages that are then read to push, fail and complete this many messages. */
export async function ephemeralPagesRead(instance, count) {
    await instance.psql('truncate queen.ephemeral_queues cascade');
    await instance.psql('vacuum analyze queen.ephemeral_messages, queen.ephemeral_leases');
    return Number(await instance.psql(`do $$
        declare n int; done boolean;
        begin
            foreach n in array array[10, ${count}] loop
                perform queen.ephemeral_push_v1('plans', repeat('p', 200), array_fill('1'::bytea, array[n]), array_fill(1, array[n]));
                foreach done in array array[false, n > 10] loop
                    perform queen.ephemeral_ack_v1('plans', repeat('g', 200), array_agg(id), array_agg(done))
                    from queen.ephemeral_pop_v1('plans', '', repeat('g', 200), n, false, false, '{}');
                end loop;
                perform queen.ephemeral_reset_v1('plans');
            end loop;
        end $$;
        select sum(pg_stat_get_xact_blocks_fetched(oid)) from pg_class where relname like 'ephemeral%'`));
}
