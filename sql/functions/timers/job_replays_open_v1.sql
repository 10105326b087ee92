-- job_replays_open_v1: opens jobs again for one group each, due at once.
--
-- Parameters: p_replays  distinct. One without a blob can only restore a stored job.
-- Algorithm:  the row has the job's offset, a segment of its own and a fresh budget. If the group
--             has that message open already, the open row stands for the copy. So does a stored job
--             ahead of the cursor.
-- Tables:     log_jobs, log_failures, log_work (insert), those of job_cursor_settle_v1 and
--             flow_offsets_settle_v1
-- Locks:      log_jobs, flow_jobs SKIP LOCKED; the caller holds the cursors
create or replace function queen.job_replays_open_v1(p_replays queen.job_replay[])
returns void
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    with replays as materialized (
        select r.*,
               case
                   when r."offset" > c.committed
                       and queen.job_cursor_is_v1(r.partition_id, g.consumer_group)
                       then (
                           select r."offset" between p.first and p.last
                           from queen.job_position_v1(row(g.*), r.partition_id, c_now) as p
                       )
               end is true as is_ahead
        from unnest(p_replays) as r
        cross join lateral (select * from queen.log_groups x where x.id = r.group_id limit 1) as g
        left join lateral queen.log_cursor_v1(r.partition_id, g.consumer_group) as c on true
    ), restored as (
        delete from queen.log_jobs j
        where j.ctid = any (array(
                      select (
                          select x.ctid
                          from queen.log_jobs x
                          where x.group_id = r.group_id
                            and x.partition_id = r.partition_id
                            and x."offset" = r."offset"
                            and (x.due_at = 'infinity') is true
                      )
                      from replays r
                      where r.is_ahead
                  ))
    ), opened as (
        insert into queen.log_jobs as j (
            group_id, partition_id, "offset", due_at, hash, created_at, copied_at, blob)
        select r.group_id, r.partition_id, r."offset", c_now, r.hash, coalesce(r.created_at, c_now),
               c_now, r.blob
        from replays r
        where not r.is_ahead and r.blob is not null
        order by r.group_id, r.partition_id, r."offset"
        on conflict (group_id, partition_id, "offset")
        do update
        set due_at = c_now,
            copied_at = c_now,
            hash = excluded.hash,
            created_at = excluded.created_at,
            blob = excluded.blob,
            attempts = 0,
            failures = 0,
            expiries = 0,
            reprieve = null,
            leased_at = null,
            ended_at = null,
            worker_id = null,
            last_error = null,
            reason = null,
            progress = null
        where j.due_at = 'infinity'
        returning j.partition_id
    )
    insert into queen.log_failures (partition_id, is_replay)
    select o.partition_id, true
    from opened o;
    perform queen.job_cursor_settle_v1(r.partition_id, g.consumer_group, g.id, c_now),
            queen.log_work_add_v1(g.queue_id, g.id, array[r.partition_id]),
            queen.retry_tallies_void_v1(g.id)
    from (select distinct x.group_id, x.partition_id from unnest(p_replays) as x) as r
    join queen.log_groups g on g.id = r.group_id;
    perform queen.flow_offsets_settle_v1(
        r.partition_id, array_agg(r."offset"), array_agg(r."offset"))
    from unnest(p_replays) as r
    group by r.partition_id;
end
$$;
