-- job_cursor_settle_v1: brings a cursor into line with its rows, after some were inserted, deleted
-- or made due earlier.
--
-- Parameters: p_since   none of those rows is due before this time
--             p_offset  of the retry whose lease may have ended, so that a repeat of its ack finds
--                 it
--             p_acked   one of them was completed or made a dead letter. The workers report that of
--                 a job cursor.
-- Algorithm:  the floor of a job cursor only falls here, and its claims raise it. That of an
--             ordered cursor becomes exact.
--             The lease of a retry ends once its row no longer carries it.
-- Tables:     log_consumers (update), log_jobs (read)
-- Locks:      the caller holds the cursor
create or replace function queen.job_cursor_settle_v1(
    p_partition_id uuid,
    p_group text,
    p_group_id bigint,
    p_since timestamptz,
    p_offset bigint default null,
    p_acked boolean default false
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    v_cursor queen.log_consumers;
    v_floor timestamptz;
    v_acked boolean := false;
begin
    select * into v_cursor from queen.log_cursor_v1(p_partition_id, p_group);
    v_floor := least(v_cursor.jobs_floor, p_since);
    if not queen.job_cursor_is_v1(p_partition_id, p_group) then
        v_acked := p_acked is true;
        v_floor := (
            select j.due_at
            from queen.log_jobs j
            where j.group_id = p_group_id
              and j.partition_id = p_partition_id
              and j.due_at >= v_floor
            order by j.due_at
            limit 1
        );
        if v_cursor.passed_over < v_cursor.committed and (v_floor <= clock_timestamp()) is not true
        then
            v_cursor.passed_over := null; -- no turns are saved up while nothing is due
        end if;
    end if;
    if queen.lease_is_retry_v1(v_cursor)
        and not exists (select from queen.jobs_leased_v1(v_cursor.worker_id))
    then
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
             committed, batch_retry_count, attempt_offset, attempt_count, total_consumed,
             released_worker, released_from, released_end, released_upto, released_signal,
             released_offset, released_leased_at, released_head)
                = (
                    select *
                    from queen.cursor_released_v1(
                        c, clock_timestamp(), c.worker_id, c.committed + 1, c.committed, 0, 'job',
                        p_offset)
                ),
            last_change = nextval('queen.log_cursor_changes'),
            consumption = queen.cursor_consumption_v1(v_cursor, clock_timestamp(), 0, v_acked),
            jobs_floor = v_floor,
            passed_over = v_cursor.passed_over,
            shelved = queen.log_unshelve_v1(row(c.*))
        where c.partition_id = p_partition_id
          and c.consumer_group = p_group
          and c.generation = v_cursor.generation;
    elsif v_acked
        or v_floor is distinct from v_cursor.jobs_floor
        or (v_cursor.shelved and v_floor <= clock_timestamp()) -- the first replay may have changed
    then
        update queen.log_consumers c
        set jobs_floor = v_floor,
            consumption = case
                when v_acked then queen.cursor_consumption_v1(v_cursor, clock_timestamp(), 0, true)
                else c.consumption
            end,
            passed_over = v_cursor.passed_over,
            shelved = queen.log_unshelve_v1(row(c.*))
        where c.partition_id = p_partition_id
          and c.consumer_group = p_group
          and c.generation = v_cursor.generation;
    end if;
end
$$;
