-- flow_replays_mark_v1: gives a group's held and cancelled replays a cancelled row at their
-- offsets, so that its cursor passes those jobs.
--
-- Parameters: p_from  the first offset
-- Tables:     log_jobs (insert), flow_jobs (read), those of job_cursor_settle_v1
-- Locks:      the caller holds the cursor
create or replace function queen.flow_replays_mark_v1(
    p_group queen.log_groups, p_partition_id uuid, p_from bigint
)
returns void
language plpgsql
as $$
begin
    insert into queen.log_jobs (group_id, partition_id, "offset", due_at, ended_at, reason)
    select p_group.id, p_partition_id, replay.replay_offset, 'infinity', clock_timestamp(),
           'replayed'
    from queen.flow_jobs replay
    where replay.replayed_for = p_group.id
      and replay.partition_id is null
      and replay.replay_offset >= p_from
      and (replay.replay_partition_id = p_partition_id and replay.state <> 'cooling') is true
    on conflict
    do nothing;
    if found then
        perform queen.job_cursor_settle_v1(
            p_partition_id, p_group.consumer_group, p_group.id, 'infinity');
    end if;
end
$$;
