-- suspect_has_company_v1: whether a group has another message out that may crash a consumer.
--
-- Parameters: p_partition_id, p_offset  the message that asks; a NULL offset = the cursor's head
--             p_suspects_only  a live lease counts only if its message has had an expiry
-- Algorithm:  a cursor between two leases counts while its head was part of an expired one, because
--             the cause of that expiry may be still to come. A message that waits for a turn never
--             counts.
-- Tables:     log_consumers, those of log_listed_v1 and jobs_open_v1 (read)
-- Locks:      none
create or replace function queen.suspect_has_company_v1(
    p_group queen.log_groups,
    p_partition_id uuid,
    p_offset bigint,
    p_now timestamptz,
    p_suspects_only boolean
)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
begin
    return (
        select true
        from queen.log_listed_v1(p_group.queue_id, p_group.id) as listed
        cross join lateral queen.log_cursor_v1(
            listed.partition_id, p_group.consumer_group) as consumer
        cross join lateral queen.claim_hold_v1(row(consumer.*), p_now) as hold
        where (consumer.partition_id <> p_partition_id
               and (consumer.expiries).reprieve.deadline is null
               and coalesce(hold.reason, 'leased') = 'leased'
               and (consumer.batch_end > consumer.committed
                        and (hold.reason is null or not p_suspects_only)
                    or consumer.committed + 1 <@ any ((consumer.expiries).spans)))
           or (consumer.jobs_floor is not null
               and (
                   select true
                   from queen.jobs_open_v1(
                       p_group.id, consumer.partition_id, consumer.jobs_floor) as job
                   where job.leased_at is not null
                     and (job.partition_id, job."offset")
                         is distinct from (p_partition_id, p_offset)
                     and (job.due_at < p_now or job.expiries > 0 or not p_suspects_only)
                   limit 1
               ))
        limit 1
    ) is true;
end
$$;
