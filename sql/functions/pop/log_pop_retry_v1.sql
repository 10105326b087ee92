-- log_pop_retry_v1: log_pop_wait_v1 for queues in which the group may be paused or limited.
--
-- Parameters: p_restricted  whether it is in any of them (claim_is_restricted_v1)
-- Returns:    ms       as log_pop_wait_v1; a queue without room counts with the time at which it
--                 may have some
--             blocked  only pauses and limits are in the way, and no push to those queues can
--                 change that
-- Algorithm:  a count of leases that had to read the work list is stored, so that the next empty
--             claim need not.
-- Tables:     queues, those of group_room_v1 and log_pop_wait_v1, group_usage (insert, update)
-- Locks:      those of group_usage_take_v1 and log_pop_wait_v1: never waits
create or replace function queen.log_pop_retry_v1(
    p_queue_ids uuid[],
    p_partition text,
    p_group text,
    p_restricted boolean,
    out ms int,
    out blocked boolean
)
language plpgsql
as $$
declare
    -- a statement has up to 64 claims, and PostgreSQL has room for a limited number of locks
    c_most_turns constant int := 3;
    v_now constant timestamptz := clock_timestamp();
    v_closed uuid[];
    v_uncounted uuid[];
    v_ends_at timestamptz;
begin
    if p_restricted then
        select array_agg(q.id), min(r.ends_at),
               array_agg(q.id)
                   filter (
                       where r.places = 0
                         and not queen.group_usage_is_complete_v1(
                             q, queen.group_usage_v1(q.id, p_group)))
        into v_closed, v_ends_at, v_uncounted
        from queen.queues q
        cross join lateral queen.group_room_v1(q, p_group, v_now) as r
        where q.id = any (p_queue_ids) and r.reason is not null;
    end if;
    if v_uncounted is not null then
        perform queen.group_usage_put_v1(t.usage)
        from (
            select queen.group_usage_take_v1(q, p_group) as usage
            from queen.queues q
            where q.id = any (v_uncounted[1 : c_most_turns])
            offset 0
        ) as t
        where (t.usage).queue_id is not null;
    end if;
    if v_closed is not null then
        p_queue_ids := array(select unnest(p_queue_ids) except select unnest(v_closed));
    end if;
    if p_queue_ids <> '{}' then
        ms := queen.log_pop_wait_v1(p_queue_ids, p_partition, p_group);
    end if;
    blocked := v_closed is not null and ms is null;
    if v_ends_at is not null then
        ms := least(
            ms, greatest(ceil(1000 * extract(epoch from v_ends_at - v_now)), 1), 2147483647);
    end if;
end
$$;
