// What the keeper has left to do after a deletion or a clear.
import { literal } from './sql.mjs';

const PARTS = { cursors: 'log_consumers', letters: 'log_dlq', segments: 'log_segments', hashes: 'log_txns', marks: 'log_deleted_partitions' };

/* The keys of PARTS that the partition still has. */
export const remainsOf = async (instance, { partitionId }) => (await instance.psql(Object.entries(PARTS)
    .map(([part, table]) => `select '${part}' from queen.${table} where partition_id = ${literal(partitionId)} limit 1`).join(';'))).split('\n').filter(Boolean);

export const purgeDeletedPartitions = (instance) => instance.psql('do $$ begin while queen.log_deleted_purge_v1(1000, 200) > 0 loop end loop; end $$');
export const openDeletionCount = async (instance) => Number(await instance.psql('select count(*) from queen.queue_deletions'));

/* The keeper's steps through large queues stand still until the result is called. */
export async function holdCleanup(instance) {
    await instance.psql(`alter function queen.log_cleanup_step_v1 rename to held_step;
        create function queen.log_cleanup_step_v1(uuid) returns boolean language sql as 'select false'`);
    return () => instance.psql('drop function queen.log_cleanup_step_v1; alter function queen.held_step rename to log_cleanup_step_v1');
}
