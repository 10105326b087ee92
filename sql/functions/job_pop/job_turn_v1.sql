-- job_turn_v1: the job partition that a group's next claim should serve; NULL = none is ready, or
-- an ordered partition goes first.
--
-- Parameters: as of log_pop_pending_v2
-- Algorithm:  the highest priority wins, and then what has waited longest for its turn. But a job
--             partition yields to the other partitions of its own queue only once (yielded_at), so
--             it gets every second claim however many they are.
--             An ordered partition that another call holds does not count, because that call may be
--             frozen.
-- Tables:     queues, log_catalog, those of log_pop_pending_v2 and group_room_v1 (read),
--             log_consumers (update)
-- Locks:      the cursor of one ordered partition that goes first, and then the job cursor, FOR
--             UPDATE SKIP LOCKED
create or replace function queen.job_turn_v1(p_queue_ids uuid[], p_partition text, p_group text)
returns uuid
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    v_best record;
    v_first uuid; -- a queue whose ordered partition goes first
begin
    select k.id,
           q.id as queue_id,
           q.priority as rank,
           s.claimable_at,
           (
               select c.yielded_at > coalesce(c.released_at, '-infinity')
               from queen.log_cursor_v1(k.id, p_group) as c
           ) is true as has_yielded
    into v_best
    from queen.queues q
    cross join lateral queen.log_catalog_named_v1(q.id, queen.job_partition_name_v1()) as k
    cross join lateral (
        select x.claimable_at
        from queen.log_pop_state_v1(row(q.*), k.id, p_group, c_now) as x
        offset 0
    ) as s
    where q.id = any (p_queue_ids)
      and s.claimable_at < c_now
      and queen.job_cursor_is_v1(k.id, p_group)
      and (queen.group_room_v1(q, p_group, c_now)).reason is null
    order by rank desc, s.claimable_at
    limit 1;
    if not found then
        return null;
    end if;
    select q.id
    into v_first
    from queen.queues q
    cross join lateral queen.log_pop_pending_v2(
        array[q.id], p_partition, p_group, c_now, p_want => 1) as k
    cross join lateral (
        select
        from queen.log_consumers x
        where k.sure > 0
          and k.claimable_at < case
              when q.priority > v_best.rank then c_now
              else v_best.claimable_at
          end
          and x.ctid = (select c.place from queen.log_cursor_row_v1(k.partition_id, p_group) as c)
        for update skip locked
    ) as locked
    where q.id = any (p_queue_ids)
      and q.priority >= v_best.rank
      and not (q.id = v_best.queue_id and v_best.has_yielded)
    limit 1;
    if v_first = v_best.queue_id then
        update queen.log_consumers c
        set yielded_at = c_now
        where c.ctid = (
                  select x.ctid
                  from queen.log_consumers x
                  where x.ctid = (
                            select r.place from queen.log_cursor_row_v1(v_best.id, p_group) as r
                        )
                  for update skip locked
              );
    end if;
    return case when v_first is null then v_best.id end;
end
$$;
