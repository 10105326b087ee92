-- job_copies_expire_v1: one bounded step of deleting the copies that have reached their queue's age
-- limit, and the old cancelled ones whose messages are gone.
--
-- Returns:    rows deleted
-- Algorithm:  it steps through the groups that have copies. A copy's age counts from when it was
--             made, because a replay of an old dead letter must still be delivered. An open copy
--             counts as its group's loss.
-- Tables:     log_jobs (delete), retry_changes (insert), log_groups, queues, log_partitions (read),
--             those of group_loss_add_v1
-- Locks, in order: advisory (try), those rows FOR UPDATE SKIP LOCKED, group_losses
create or replace function queen.job_copies_expire_v1(p_max_rows int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
set enable_incremental_sort = off
as $$
declare
    v_group_id bigint := 0;
    v_aged timestamptz; -- copies from before have reached the limit
    v_forgotten timestamptz; -- the same for cancellations
    v_queue_id uuid;
    v_rows bigint;
    v_open bigint;
    v_oldest timestamptz;
    v_total bigint := 0;
begin
    while v_total < p_max_rows loop
        select j.group_id, j.copied_at
        into v_group_id, v_oldest
        from queen.log_jobs j
        where j.group_id > v_group_id and j.copied_at is not null
        order by j.group_id, j.copied_at
        limit 1;
        exit when not found;
        select q.id, now() - queen.job_age_limit_v1(q), now() - queen.job_cancel_kept_v1(q)
        into v_queue_id, v_aged, v_forgotten
        from queen.log_groups g
        join queen.queues q on q.id = g.queue_id
        where g.id = v_group_id;
        if v_oldest < v_aged then
            exit when not queen.age_limits_turn_v1();
        else
            v_aged := null; -- without the turn, no open copy may go
        end if;
        with gone as (
            delete from queen.log_jobs j
            where j.ctid = any (array(
                          select x.ctid
                          from queen.log_jobs x
                          where x.group_id = v_group_id
                            and x.copied_at < greatest(v_aged, v_forgotten)
                            and (x.copied_at < v_aged
                                 or (x.due_at = 'infinity'
                                     and x.ended_at < v_forgotten
                                     and not exists (
                                         select
                                         from queen.log_partition_v1(x.partition_id) as p
                                         where x."offset" between p.log_start and p.last_offset
                                     )))
                          order by x.copied_at
                          limit p_max_rows
                          for update skip locked
                      ))
            returning j.due_at
        )
        select count(*), count(*) filter (where gone.due_at < 'infinity')
        into v_rows, v_open
        from gone;
        if v_open > 0 then
            perform queen.group_loss_add_v1(v_queue_id, v_group_id, v_open, v_oldest);
        end if;
        perform queen.retry_tallies_void_v1(v_group_id) where v_rows > 0;
        v_total := v_total + v_rows;
    end loop;
    return v_total;
end
$$;
