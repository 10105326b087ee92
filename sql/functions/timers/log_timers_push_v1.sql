-- log_timers_push_v1: stores pushed messages with a delay or a flow as timers, except those that
-- repeat a message.
--
-- Parameters: p_pushes     in the order of their locks. No two in a queue have the same key or
--                 transaction id.
--             p_pushed_at  as of flow_jobs_add_v1
--             p_are_jobs   as of push_timers_insert_v1
-- Returns:    for each push: its message_id if this call or an earlier try has stored it; the id of
--             the message that it repeats
-- Algorithm:  the insert waits for a fire of a key, and locks a timer that stays. So the look-ups
--             that follow it find the original either in log_timers or in push_receipts.
--             A push whose key belongs to another message gets its message id as its key. The timer
--             with the first key stays locked, so pushes with one transaction id take turns.
-- Tables:     log_timers (read, insert, delete), those of the functions called
-- Locks, in order: the log_timers rows, those of flow_jobs_add_v1
create or replace function queen.log_timers_push_v1(
    p_pushes queen.timer_push[], p_pushed_at timestamptz[] default null,
    p_are_jobs boolean default false
)
returns uuid[]
language plpgsql
as $$
declare
    v_stored uuid[] := queen.push_timers_insert_v1(
        p_pushes, p_receipt_by_key => false, p_are_jobs => p_are_jobs);
    c_now constant timestamptz := clock_timestamp();
    v_originals uuid[];
    v_has_flows boolean;
    v_index int;
    v_beside queen.timer_push[];
    v_results uuid[] := v_stored;
begin
    -- Both look-ups share a snapshot, so an original that fires meanwhile is found by one.
    select array_agg(coalesce(
               (select o.message_id from queen.push_fired_original_v1(u.push, c_now) as o),
               (select o.message_id from queen.push_waiting_original_v1(u.push) as o))),
           bool_or((u.push).flow is not null)
    into v_originals, v_has_flows
    from (select unnest(p_pushes) as push) as u;
    if v_has_flows then
        v_originals := queen.push_flow_originals_v1(p_pushes, v_originals, c_now);
    end if;

    if v_has_flows and cardinality(v_stored) < cardinality(p_pushes) then
        for v_index in
            select u.index
            from (
                select unnest(p_pushes) as push,
                       unnest(v_originals) as original,
                       generate_subscripts(p_pushes, 1) as index
            ) as u
            where u.original is null
              and queen.push_may_share_id_v1(u.push)
              and (u.push).message_id not in (select unnest(v_stored))
        loop
            p_pushes[v_index].key := p_pushes[v_index].message_id;
            v_beside := v_beside || p_pushes[v_index];
        end loop;
    end if;
    if v_beside is not null then
        v_stored := v_stored || queen.push_timers_insert_v1(
            v_beside, p_receipt_by_key => true, p_are_jobs => p_are_jobs);
    end if;

    if cardinality(v_results) < cardinality(p_pushes) or num_nonnulls(variadic v_originals) > 0 then
        select s.results, s.stored
        into v_results, v_stored
        from queen.push_timers_settle_v1(p_pushes, v_originals, p_inserted => v_stored) as s;
    end if;

    v_beside := null;
    foreach v_index in array array_positions(v_results, null) loop
        v_results[v_index] := p_pushes[v_index].message_id;
        p_pushes[v_index].key := p_pushes[v_index].message_id;
        v_beside := v_beside || p_pushes[v_index];
    end loop;
    if v_beside is not null then
        v_stored := v_stored || queen.push_timers_insert_v1(
            v_beside, p_receipt_by_key => false, p_are_jobs => p_are_jobs);
    end if;

    if v_has_flows and v_stored <> '{}' then
        perform queen.flow_jobs_add_v1(p_pushes, v_stored, p_pushed_at);
    end if;
    return v_results;
end
$$;
