// The receipts of queen.once. Each function takes a popped message, and applies to its whole partition.
import { literal } from './sql.mjs';

const partitionOf = ({ partitionId }) => `queen.job_partition_v1(${literal(partitionId)})`;

export const deleteStoredJobs = (instance, message) =>
    instance.psql(`select queen.log_retention_cut_v1(${partitionOf(message)}, null, 'infinity', 1000)`);

/* Lets a week pass and runs the keeper's step. Resolves to the offsets that still have a receipt. */
export async function expireJobReceipts(instance, message) {
    const own = `where partition_id = ${partitionOf(message)}`;
    await instance.psql(`begin; update queen.job_receipts set check_at = check_at - interval '8 days' ${own}; select queen.jobs_purge_v1(1000); commit`);
    return JSON.parse(await instance.psql(`select to_json(array(select "offset" from queen.job_receipts ${own} order by 1))`));
}
