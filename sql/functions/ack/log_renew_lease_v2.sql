-- log_renew_lease_v2: renews every live lease of one lease id that the caller's scope owns.
--
-- Parameters: p_worker lease id; p_seconds from now, at least 1
--             p_partition_ids  all partitions that the lease may hold; NULL = unknown
-- Returns:    how many cursors or jobs; their earliest expiry, group and partition ids (16 bytes
--             each), NULL when none.
--             job_ids: the partitionId of each renewed job, in the same form; NULL for a lease of
--             cursors
-- Algorithm:  GREATEST, so that renewing never shortens. One statement finds and locks the cursors,
--             because calls of log_leased_v1 and log_cursors_lock_v1 would double the cost.
-- Tables:     log_consumers (update), queues (read), those of log_leased_v1 and job_renew_v2
-- Locks, in order: the rows FOR UPDATE ascending by (partition_id, consumer_group), those of
--             job_renew_v2.
create or replace function queen.log_renew_lease_v2(
    p_worker text, p_seconds int, p_partition_ids uuid[]
)
returns table (
    renewed int, expires_at timestamptz, consumer_group text, partition_ids bytea, job_ids bytea
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_held queen.log_consumers[];
begin
    if p_partition_ids is null then
        p_partition_ids := (
            select array[j.partition_id]
            from queen.jobs_leased_v1(p_worker) as j
            where queen.job_partition_is_v1(j.partition_id)
            limit 1
        );
    end if;
    if p_partition_ids is null then
        p_partition_ids := (queen.log_leased_v1(array[nullif(p_worker, '')], null)).partition_ids;
    end if;
    v_held := array(
        select c
        from (
            select u.id, g.consumer_group
            from (select distinct x.id from unnest(p_partition_ids) as x (id)) as u
            cross join lateral queen.log_queue_of_v1(u.id) as q
            cross join lateral (
                select x.consumer_group
                from queen.log_groups x
                where x.queue_id = q.id
                offset 0
            ) as g
            cross join lateral queen.log_cursor_v1(u.id, g.consumer_group) as x
            where x.worker_id = nullif(p_worker, '') and queen.scope_has_v1(q.name)
            order by u.id, g.consumer_group
        ) as l
        cross join lateral (
            select x
            from queen.log_consumers x
            where x.partition_id = l.id and x.consumer_group = l.consumer_group
            order by x.generation desc
            limit 1
            for update
        ) as locked (c)
        where queen.lease_is_held_v1(c, p_worker, clock_timestamp())
    );
    if v_held = '{}' then
        return query select * from queen.job_renew_v2(p_worker, greatest(p_seconds, 1));
        return;
    elsif queen.lease_is_retry_v1(v_held[1]) then
        perform queen.job_renew_v2(p_worker, greatest(p_seconds, 1));
    end if;
    return query
    with moved as (
        update queen.log_consumers c
        set lease_expires_at = greatest(
            c.lease_expires_at, clock_timestamp() + make_interval(secs => greatest(p_seconds, 1))),
            renewed_at = clock_timestamp()
        from unnest(v_held) as h, queen.log_cursor_row_v1(h.partition_id, h.consumer_group) as r
        where c.ctid = r.place
        returning c.partition_id, c.consumer_group, c.lease_expires_at
    )
    select count(*)::int, min(m.lease_expires_at), min(m.consumer_group),
           string_agg(uuid_send(m.partition_id), ''),
           null::bytea
    from moved m;
end
$$;
