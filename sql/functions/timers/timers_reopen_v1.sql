-- timers_reopen_v1: fires the timers of held replays for one group, which open their jobs at the
-- old offsets.
--
-- Parameters: p_timers  the caller has deleted them
-- Returns:    the partitions in which it has opened jobs
-- Algorithm:  the replay's row of flow_jobs takes the offset from the failed one, of which only a
--             cooldown stays.
--             The timer is set again if that row is locked, and as a copy for all groups if the
--             partition is gone.
--             A rewound job that is stored and has lost its mark was just passed by a move.
-- Tables:     flow_jobs (update, delete), log_timers (insert), those of job_replays_open_v1
-- Locks, in order: flow_jobs SKIP LOCKED, the cursors FOR UPDATE ascending, those of
--             job_replays_open_v1
create or replace function queen.timers_reopen_v1(p_timers queen.log_timers[])
returns table (queue text, partition_id uuid, last_offset bigint)
language plpgsql strict
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_timer queen.log_timers;
    v_replay queen.job_replay;
    v_failed queen.flow_jobs;
    v_group text;
    v_replays queen.job_replay[] := '{}';
    v_groups text[] := '{}';
begin
    foreach v_timer in array p_timers loop
        select f.replayed_for, f.replay_partition_id, f.replay_offset, f.replay_created_at,
               nullif(v_timer.hash, queen.flow_no_hash_v1()), v_timer.blob
        into v_replay
        from queen.flow_jobs f
        where f.message_id = v_timer.message_id;
        select g.consumer_group
        into v_group
        from queen.log_groups g
        where g.id = v_replay.group_id;
        select *
        into v_failed
        from queen.flow_jobs f
        where f.partition_id = v_replay.partition_id and f."offset" = v_replay."offset";
        perform
        from queen.flow_jobs f
        where f.message_id = v_failed.message_id
        for update skip locked;
        v_timer.reopens := exists (select from queen.log_partition_v1(v_replay.partition_id));
        if not v_timer.reopens or (v_failed.message_id is not null and not found) then
            v_timer.visible_at := clock_timestamp() + interval '50 ms';
            v_timer.written_by := pg_current_xact_id();
            insert into queen.log_timers select (v_timer).*;
            continue;
        end if;
        if v_failed.cools_until is null then
            delete from queen.flow_jobs f where f.message_id = v_failed.message_id;
        else
            update queen.flow_jobs f
            set state = 'cooling', watch = 'cooling', partition_id = null, "offset" = null
            where f.message_id = v_failed.message_id;
        end if;
        update queen.flow_jobs f
        set state = 'open',
            watch = 'new',
            partition_id = v_replay.partition_id,
            "offset" = v_replay."offset",
            unfinished_in = coalesce(v_failed.unfinished_in, f.unfinished_in),
            replays = v_failed.replays
        where f.message_id = v_timer.message_id;
        if v_group is not null then
            v_replays := v_replays || v_replay;
            v_groups := v_groups || v_group;
        end if;
    end loop;
    perform
    from queen.log_cursors_lock_v1(
        array(select r.partition_id from unnest(v_replays) as r), v_groups);
    perform queen.job_replays_open_v1(
        array(
            select distinct on (r.group_id, r.partition_id, r."offset") r
            from unnest(v_replays) as r
            where not exists (
                      select
                      from queen.flow_jobs f
                      where f.partition_id = r.partition_id
                        and f."offset" = r."offset"
                        and (f.rewound_from is not null and f.replayed_for = r.group_id) is true
                  )
              or exists (select from queen.job_row_v1(r.group_id, r.partition_id, r."offset"))
              or r."offset" < (select p.log_start from queen.log_partition_v1(r.partition_id) as p)
        ));
    return query
    select q.name, p.id, p.last_offset
    from (select distinct x.partition_id from unnest(v_replays) as x) as r,
         queen.log_partition_v1(r.partition_id) as p,
         queen.log_queue_of_v1(p.id) as q;
end
$$;
