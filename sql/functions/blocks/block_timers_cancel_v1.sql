-- block_timers_cancel_v1: cancels the timers that still hold these messages.
--
-- Parameters: p_queues, p_keys, p_message_ids  aligned, in the order of block_timers_v1
-- Returns:    how many
-- Tables:     those of log_timers_apply_v1
-- Locks, in order: the timers, then as log_timers_apply_v1
create or replace function queen.block_timers_cancel_v1(
    p_queues text[], p_keys text[], p_message_ids uuid[]
)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_queues text[];
    v_keys text[];
    v_size int[];
begin
    select array_agg(held.queue), array_agg(held.timer_key), array[count(*)::int]
    into v_queues, v_keys, v_size
    from unnest(p_queues, p_keys, p_message_ids) as named (queue, key, message_id)
    cross join lateral (
        select timer.queue, timer.timer_key
        from queen.log_timers timer
        where timer.queue = named.queue collate "C"
          and timer.timer_key = named.key collate "C"
          and timer.message_id = named.message_id
        for update
    ) as held;
    if v_queues is null then
        return 0;
    end if;
    return (
        select count(*)
        from queen.log_timers_apply_v1(
            array_fill('cancel'::text, v_size), v_queues, v_keys, array_fill(null::text, v_size),
            array_fill(null::bigint, v_size), array_fill(null::bytea, v_size),
            array_fill(null::uuid, v_size), array_fill(null::bytea, v_size),
            array_fill(null::bytea, v_size), null) as result
        where result.status = 'cancelled');
end
$$;
