-- job_held_replay_v1: the replay that is to open a job for one group, or was cancelled before that
-- (../flows/README.md). At most one row.
--
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.job_held_replay_v1(
    p_group_id bigint, p_partition_id uuid, p_offset bigint
)
returns setof queen.flow_jobs
language sql stable
as $$
    select replay.*
    from queen.flow_jobs replay
    where replay.replayed_for = p_group_id
      and replay.partition_id is null
      and replay.replay_offset = p_offset
      and (replay.replay_partition_id = p_partition_id and replay.state <> 'cooling') is true
    limit 1;
$$;
