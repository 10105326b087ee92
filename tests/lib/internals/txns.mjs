// The stored hashes of transaction ids.
import { earlier, partitionsOf } from './partitions.mjs';

/* Purges the hashes, or those below an offset, as the passing of time would. */
export const purgeHashes = (instance, scope, below) => instance.psql(`with purged as (
        update queen.log_partitions set txns_start = ${below ?? 'last_offset + 1, oldest_txn_at = null'}
        where id in ${partitionsOf(scope)} returning id, txns_start)
    delete from queen.log_txns t using purged p where t.partition_id = p.id and t.base_offset < p.txns_start`);

/* Deletes the hashes, and leaves their partitions unaware of it. */
export const deleteHashes = (instance, scope) => instance.psql(`delete from queen.log_txns where partition_id in ${partitionsOf(scope)}`);

/* How many rows of hashes were rebuilt, in all queues. */
export const rebuiltHashRows = async (instance) => Number(await instance.psql('select count(*) from queen.log_old_txns'));

export const ageHashes = (instance, scope, interval) =>
    instance.psql(`update queen.log_txns set ${earlier(interval, 'created_at')} where partition_id in ${partitionsOf(scope)}`);

/* Runs one step of the keeper's purge. Resolves to how many rows older than a day the scope has left. */
export const runHashPurge = async (instance, scope) => Number(await instance.psql(`do 'begin perform queen.log_txns_purge_v1(1000, 100000); end';
    select count(*) from queen.log_txns where partition_id in ${partitionsOf(scope)} and created_at < now() - interval '1 day'`));
