-- filter_move_v1: prepares the move of a filtered group's cursors, where a target lies outside the
-- messages that it has judged. The caller then moves the cursors among the copies.
--
-- Parameters: as of filter_restart_v1
-- Algorithm:  a target beyond the place is noted in the place's `given_up`. The keeper goes on
--             judging, and filter_pass_v1 moves the group past those matches.
-- Tables:     log_consumers (update), those of the functions called
-- Locks, in order: for such targets, those of log_cursors_ensure_v1, the place's cursors FOR
--             UPDATE, and those of filter_restart_v1
create or replace function queen.filter_move_v1(
    p_hidden queen.queues, p_partition_ids uuid[], p_targets bigint[]
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_place constant text := queen.filter_place_v1(p_hidden.filter_group);
    v_places text[];
    v_back record;
begin
    -- 1. Keep the partitions with such a target. Their locks stop the keeper's commits.
    select array_agg(moved.id), array_agg(moved.target), array_agg(c_place)
    into p_partition_ids, p_targets, v_places
    from unnest(p_partition_ids, p_targets) as moved (id, target),
         queen.log_partition_v1(moved.id) as part,
         queen.filter_unjudged_v1(row(part.*), p_hidden.filter_group, moved.target) as unjudged
    where unjudged.is_before or unjudged.is_ahead or unjudged.was_ahead;
    if p_partition_ids is null then
        return;
    end if;
    perform queen.log_cursors_ensure_v1(p_partition_ids, v_places);
    perform from queen.log_cursors_lock_v1(p_partition_ids, v_places);

    -- 2. Note the targets that are still ahead.
    update queen.log_consumers consumer
    set given_up = case
        when moved.target > consumer.committed
            then int8multirange(int8range(0, moved.target, '[]'))
    end
    from unnest(p_partition_ids, p_targets) as moved (id, target),
         queen.log_cursor_row_v1(moved.id, c_place) as seen
    where consumer.ctid = seen.place;

    -- 3. Start again at those that lie before.
    select array_agg(moved.id) as ids, array_agg(moved.target) as targets
    into v_back
    from unnest(p_partition_ids, p_targets) as moved (id, target),
         queen.log_partition_v1(moved.id) as part,
         queen.filter_unjudged_v1(row(part.*), p_hidden.filter_group, moved.target) as unjudged
    where unjudged.is_before;
    perform queen.filter_restart_v1(p_hidden, v_back.ids, v_back.targets);
end
$$;
