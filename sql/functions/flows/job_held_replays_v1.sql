-- job_held_replays_v1: the offsets of a group's cancelled rows that only mark where a held replay
-- will open.
-- Reports show the replay instead, also once that is cancelled.
--
-- Tables:     flow_jobs, log_jobs (read)
-- Locks:      none
create or replace function queen.job_held_replays_v1(
    p_group_id bigint, p_partition_id uuid, p_from bigint, p_upto bigint default 9223372036854775807
)
returns setof bigint
language sql stable
as $$
    select j."offset"
    from (
        select x.replay_partition_id, x.replay_offset
        from queen.flow_jobs x
        where x.replayed_for = p_group_id
          and x.partition_id is null
          and x.replay_offset between p_from and p_upto
          and x.state <> 'cooling'
        order by x.replay_offset
        offset 0
    ) as f
    cross join lateral queen.job_row_v1(p_group_id, p_partition_id, f.replay_offset) as j
    where f.replay_partition_id = p_partition_id and j.reason = 'replayed';
$$;
