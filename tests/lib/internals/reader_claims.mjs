// The claims of reading queues, and their rows of queue_sources.
import { rowsOf } from './partitions.mjs';
import { literal } from './sql.mjs';
import { beforeWrites } from './write_hooks.mjs';

const KEY = 7900;
const LEASE_OF_A_PLACE = {
    table: 'log_consumers',
    event: 'update',
    condition: "new.lease_acquired_at is distinct from old.lease_acquired_at and new.worker_id is not null and new.consumer_group ^@ '__QUEEN_'",
};

/* Makes every claim that leases something for a reader wait while a session holds HOLD_CLAIMS_SQL. */
export const gateClaims = (instance) =>
    beforeWrites(instance, [LEASE_OF_A_PLACE], `set local lock_timeout = 0; perform pg_advisory_xact_lock_shared(${KEY})`);

/* It also waits until the claims that have passed the gate have committed. */
export const HOLD_CLAIMS_SQL = `select pg_advisory_xact_lock(${KEY})`;

export const waitingClaims = async (instance) =>
    Number(await instance.psql(`select count(*) from pg_locks where locktype = 'advisory' and objid = ${KEY} and not granted`));

/* Clears a queue as one with many partitions: its messages count as gone at once, and its leases stay until the cleanup. */
export const clearAsLarge = (instance, queue) => instance.psql(`select from queen.queue_clear_v2(${literal(queue)}, '', '', null, p_small => 0, p_counts => true)`);

/* The places in sources that are no longer listed. */
export const leavingPlaces = async (instance) => Number(await instance.psql('select count(*) from queen.queue_sources where is_leaving'));

/* Three sorted lists of "READER < SOURCE", which must be equal: by the option from, by queue_sources, and by the groups in the sources. */
export async function storedIntakes(instance) {
    const pairs = async (sql) => (await rowsOf(instance, sql)).map(({ reader, source }) => `${reader} < ${source}`).sort();
    return {
        options: await pairs(`select reader.name as reader, listed.stored_name as source
            from queen.queues reader, queen.reader_sources_v1(reader) as listed`),
        links: await pairs(`select reader.name as reader, source.name as source from queen.queue_sources link
            join queen.queues reader on reader.id = link.reader_id
            left join queen.log_groups place on place.id = link.group_id and place.queue_id = link.source_id
            left join queen.queues source on source.id = place.queue_id`),
        places: await pairs(`select split_part(place.consumer_group, ':', 2) as reader, source.name as source
            from queen.log_groups place join queen.queues source on source.id = place.queue_id
            where place.consumer_group ^@ '__QUEEN_READER__:' and place.cursors_from is not null`),
    };
}
