// The position and lease of each consumer group in each partition. A scope may also be anything with a leaseId, which then wins.
import { earlier, partitionsOf, rowsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

const chosen = (scope) => (scope?.leaseId ? `worker_id = ${literal(scope.leaseId)}` : `partition_id in ${partitionsOf(scope)}`);

/* By partition name and group. Times are in Unix milliseconds, with fractions. commit names the transaction that wrote the row last. */
export const storedCursors = (instance, scope) => rowsOf(instance, `
    select p.name as partition, p.id as "partitionId", c.consumer_group as group, c.committed, p.last_offset - c.committed as pending,
        c.total_consumed as consumed, c.batch_end as "leasedTo", c.worker_id as "leaseId", c.released_worker as "releasedLeaseId",
        c.batch_retry_count as retries, c.last_error as "lastError", c.xmin::text as commit,
        extract(epoch from c.lease_expires_at - c.lease_acquired_at) as "leaseSeconds",
        1000 * extract(epoch from c.lease_acquired_at) as "leasedAt", 1000 * extract(epoch from c.released_at) as "releasedAt"
    from queen.log_consumers c join queen.log_partitions p on p.id = c.partition_id where ${chosen(scope)} order by p.name, c.consumer_group`);

/* The only cursor of the scope. */
export async function storedCursor(instance, scope) {
    const cursors = await storedCursors(instance, scope);
    if (cursors.length !== 1) throw new Error(`expected one cursor, found ${JSON.stringify(cursors)}`);
    return cursors[0];
}

export const leaseIsLive = async (instance, scope) =>
    await instance.psql(`select count(*) from queen.log_consumers where ${chosen(scope)} and lease_expires_at >= clock_timestamp()`) !== '0';

/* Follows a statement that moves stored deadlines, so that pops read them again. Older releases keep no copy of them. */
export const UNSHELVE = `do $$ begin
    perform queen.log_relist_v1(partition_id, consumer_group) from queen.log_consumers where shelved;
    exception when undefined_function or undefined_column then null; end $$`;

/* No poll is woken. */
export const expireLeases = (instance, scope, secondsAgo = 1) => instance.psql(
    `update queen.log_consumers set lease_expires_at = now() - interval '${secondsAgo} s' where batch_end is not null and ${chosen(scope)}; ${UNSHELVE}`);

/* Lets time pass for the open leases. */
export const ageLeases = (instance, scope, interval) => instance.psql(`update queen.log_consumers set ${earlier(interval, 'lease_expires_at')},
    sizing.leased_at = (sizing).leased_at - interval ${literal(interval)}, sizing.renew_at = (sizing).renew_at - interval ${literal(interval)}
    where batch_end is not null and ${chosen(scope)}; ${UNSHELVE}`);

/* Ends the pause that follows a failure. Resolves to the seconds that were left of it. */
export const endRetryPause = async (instance, scope) => Number(await instance.psql(`
    with ended as (update queen.log_consumers set released_at = now() where ${chosen(scope)})
    select extract(epoch from released_at - now()) from queen.log_consumers where ${chosen(scope)}`));

export const setLeaseId = (instance, scope, leaseId) => instance.psql(`update queen.log_consumers set worker_id = ${literal(leaseId)} where ${chosen(scope)}`);

export const deleteCursors = (instance, scope) => instance.psql(`delete from queen.log_consumers where ${chosen(scope)}`);

/* When each of these leases began, in Unix microseconds. Those of one statement begin together. */
export const leaseStarts = async (instance, leaseIds) => (await rowsOf(instance, `select 1e6 * extract(epoch from c.lease_acquired_at) as start
    from unnest(${literal(`{${leaseIds}}`)}::text[]) with ordinality as l (id, n) join queen.log_consumers c on c.worker_id::text = l.id order by l.n`)).map(({ start }) => start);

/* For an hour, the last ack seems to have happened just now. */
export const keepAckFresh = (instance, scope) => instance.psql(`update queen.log_consumers set released_at = now() + interval '1 hour' where ${chosen(scope)}`);

/* Lets time pass for what the cursors and jobs remember of their pops, acks and renewals. No lease ends. */
export const ageActivity = (instance, scope, interval) => instance.psql(`
    update queen.log_consumers set ${earlier(interval, 'created_at', 'lease_acquired_at', 'released_at', 'released_leased_at', 'renewed_at')},
        consumption.at = (consumption).at - interval ${literal(interval)}
    where ${chosen(scope)};
    update queen.log_jobs set ${earlier(interval, 'leased_at', 'renewed_at')} where ${chosen(scope)}`);
