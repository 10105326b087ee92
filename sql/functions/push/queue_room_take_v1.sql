-- queue_room_take_v1: maxSize: whether the messages of these requests fit together. The caller then
-- stores them in the same transaction.
--
-- Parameters: as of queue_demands_v1
-- Algorithm:  locks the limited queues until the commit, and counts in a later statement, which
--             sees what the previous holder stored.
-- Tables:     those of queue_demands_v1 and queue_size_v1
-- Locks:      those of queue_limits_lock_v1. The caller must hold no queue, group or partition.
create or replace function queen.queue_room_take_v1(
    p_queues text[], p_counts int[], p_requests int[], p_acked uuid[], p_acked_by int[]
)
returns boolean
language plpgsql
as $$
declare
    v_ids uuid[];
    v_sizes bigint[];
    v_counts bigint[];
    v_locked boolean;
begin
    select array_agg(t.queue_id), array_agg(t.max_size), array_agg(t.pushed)
    into v_ids, v_sizes, v_counts
    from (
        select d.queue_id, d.max_size, sum(d.pushed) as pushed
        from queen.queue_demands_v1(p_queues, p_counts, p_requests, p_acked, p_acked_by) as d
        group by d.queue_id, d.max_size
    ) as t;
    if v_ids is null then
        return true;
    end if;
    v_locked := queen.queue_limits_lock_v1(v_ids);

    return not exists (
        select
        from unnest(v_ids, v_sizes, v_counts) as u (id, max_size, count)
        where queen.queue_size_v1(u.id, u.max_size - u.count, v_locked) + u.count > u.max_size
    );
end
$$;
