-- dlq_retry_step_v1: dlq_replay_step_v2 with onlyFailedGroup: each dead letter becomes a row of its group, due at once.
--
-- Parameters: aligned: the dead letters, and their copies as segments of one message. p_message_ids and p_txns are not read.
-- Returns:    false if one of the dead letters is gone; the caller then plans again
-- Algorithm:  the row has the letter's place, a segment of its own and a fresh budget. If the group has that message open
--             already, the open row stands for the copy. So does a stored job ahead of the cursor.
-- Tables:     log_dlq (delete), log_jobs, log_failures, log_work (insert), flow_jobs (update),
--             those of dlq_retry_target_v1 and job_cursor_settle_v1
-- Locks, in order: those of log_cursors_ensure_v1, the cursors FOR UPDATE ascending, the log_dlq rows ascending by id, log_jobs
create or replace function queen.dlq_retry_step_v1(p_ids uuid[], p_message_ids uuid[], p_txns bytea[],
                                                   p_counts int[], p_hashes bytea[], p_blobs bytea[])
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_ids uuid[];
    v_groups text[];
    v_letters bigint;
    v_now timestamptz;
    v_partitions uuid[];
    v_offsets bigint[];
begin
    select array_agg(d.partition_id), array_agg(d.consumer_group) into v_ids, v_groups
    from (select distinct x.partition_id, x.consumer_group from queen.log_dlq x where x.id = any (p_ids)) as d;
    perform queen.log_cursors_ensure_v1(v_ids, v_groups);
    perform from queen.log_cursors_lock_v1(v_ids, v_groups);
    perform from queen.log_dlq d where d.id = any (p_ids) order by d.id for update;
    get diagnostics v_letters = row_count;
    if v_letters < cardinality(p_counts) then
        return false;
    end if;
    select array_agg(d.partition_id), array_agg(d."offset") into v_partitions, v_offsets
    from queen.log_dlq d where d.id = any (p_ids);
    v_now := clock_timestamp();
    with ahead as materialized (
        select d.id, d.partition_id, d."offset", g.id as group_id
        from unnest(p_ids) as u (id)
        cross join lateral (select * from queen.log_dlq x where x.id = u.id limit 1) as d
        cross join lateral queen.log_group_v1(d.queue_id, d.consumer_group) as g
        cross join lateral queen.log_cursor_v1(d.partition_id, d.consumer_group) as c
        where case when d."offset" > c.committed and queen.job_cursor_is_v1(c.partition_id, c.consumer_group)
                   then (select d."offset" between p.first and p.last from queen.job_position_v1(row(g.*), d.partition_id, v_now) as p) end
    ), restored as (
        delete from queen.log_jobs j
        where j.ctid = any (array(select (select x.ctid from queen.log_jobs x
                                          where x.group_id = a.group_id and x.partition_id = a.partition_id and x."offset" = a."offset"
                                            and (x.due_at = 'infinity') is true)
                                  from ahead a))
    )
    delete from queen.log_dlq d where d.id = any (array(select a.id from ahead a));
    with opened as (
        insert into queen.log_jobs as j (group_id, partition_id, "offset", due_at, hash, created_at, copied_at, blob)
        select distinct on (t.group_id, d.partition_id, d."offset")
               t.group_id, d.partition_id, d."offset", v_now, u.hash, coalesce(d.created_at, v_now), v_now, u.blob
        from unnest(p_ids, p_hashes, p_blobs) as u (id, hash, blob)
        join queen.log_dlq d on d.id = u.id
        cross join lateral queen.dlq_retry_target_v1(u.id) as t
        where u.blob is not null
        order by t.group_id, d.partition_id, d."offset", d.failed_at desc
        on conflict (group_id, partition_id, "offset") do update
        set (due_at, leased_at, ended_at, attempts, failures, expiries, worker_id, hash, last_error, created_at, copied_at, blob, reason, progress)
            = (v_now, null, null, 0, 0, 0, null, excluded.hash, null, excluded.created_at, v_now, excluded.blob, null, null)
        where j.due_at = 'infinity'
        returning j.group_id, j.partition_id, j."offset"
    ), noted as (
        update queen.flow_jobs f set replayed_for = o.group_id, replayed_at = v_now
        from opened o
        cross join lateral (select x.ctid as place from queen.flow_jobs x
                            where x.partition_id = o.partition_id and x."offset" = o."offset"
                            for update skip locked) as l
        where f.ctid = l.place
    )
    insert into queen.log_failures (partition_id, is_replay) select o.partition_id, true from opened o;
    delete from queen.log_dlq d where d.id = any (p_ids);
    perform queen.job_cursor_settle_v1(u.id, u.name, g.id, v_now), queen.log_work_add_v1(g.queue_id, g.id, array[u.id]),
            queen.retry_tallies_void_v1(g.id)
    from unnest(v_ids, v_groups) as u (id, name)
    cross join lateral queen.log_catalog_v1(u.id) as k
    join queen.log_groups g on g.queue_id = k.queue_id and g.consumer_group = u.name;
    perform queen.flow_offsets_settle_v1(u.id, array_agg(u.off), array_agg(u.off))
    from unnest(v_partitions, v_offsets) as u (id, off) group by u.id;
    return true;
end
$$;
