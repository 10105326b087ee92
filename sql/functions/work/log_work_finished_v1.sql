-- log_work_finished_v1: the rows of some partitions that may leave log_work.
--
-- Returns:    in a quiet partition, the rows of groups with nothing to read, no lease and no open
--             row, and the partition's own rows if that is true of all groups, except for
--             jobs_cancelled_early_v1. All rows of a deleted partition, with NULL as queue_id.
--             While a queue is being cleared, a partition with newer messages keeps its own rows.
--             One that still stores cleared messages keeps all: if they were committed behind the
--             cleanup, they count again when it ends.
-- Tables:     queues, log_work, log_partitions, log_jobs, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.log_work_finished_v1(p_partition_ids uuid[])
returns table (place tid, partition_id uuid, queue_id uuid)
language sql stable
as $$
    select w.place, u.id, p.queue_id
    from unnest(p_partition_ids) as u (id)
    left join lateral queen.log_partition_v1(u.id) as p on true
    cross join lateral (
        select coalesce(
            array_agg(c.group_id),
            (
                select '{}'::bigint[]
                from queen.queues q
                where q.id = p.queue_id and p.epoch >= q.cleared_before
            ),
            case
                when queen.job_partition_is_v1(p.id) and queen.jobs_cancelled_early_v1(p.id)
                    then '{}'::bigint[]
            end) as group_ids
        from queen.log_cursors_v1(row(p.*)) as c
        where p.last_offset >= greatest(c.committed + 1, p.log_start)
          or queen.lease_is_live_v1(c.cursor, statement_timestamp())
          or queen.cursor_shows_pace_v1(c.cursor, statement_timestamp())
          or queen.jobs_are_due_v1(c.group_id, p.id, (c.cursor).jobs_floor, 'infinity')
    ) as busy
    cross join lateral (
        select x.ctid as place
        from queen.log_work x
        where x.partition_id = u.id
          and (busy.group_ids is null or x.group_id <> all (0::bigint || busy.group_ids))
        offset 0
    ) as w
    where p.id is null
      or (queen.log_is_quiet_v1(p.last_write_at)
          and (select k.upto from queen.log_cleared_v1(p.queue_id, p.id) as k) is null);
$$;
