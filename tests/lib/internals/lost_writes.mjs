// What a restore does to the end of a log.
import { literal } from './sql.mjs';

/**
 * Takes the partition of this name back to before the segment that begins at `offset`.
 * @param {{psql: (sql: string) => Promise<string>}} instance
 * @param {string} partition
 * @param {number} offset
 */
export function loseLastMessages(instance, partition, offset) {
    const id = `(select id from queen.log_catalog where name = ${literal(partition)})`;
    return instance.psql(`
        delete from queen.log_segments where partition_id = ${id} and base_offset >= ${offset};
        delete from queen.log_txns where partition_id = ${id} and base_offset >= ${offset};
        update queen.log_partitions
        set last_offset = ${offset - 1}, last_created_at = (select max(created_at) from queen.log_segments where partition_id = ${id})
        where id = ${id}`);
}
