-- log_clear_v1: deletes the cleared messages of some partitions, as far as one step may.
--
-- Parameters: p_partition_ids  the caller holds them
--             p_all   everything that they store is cleared; otherwise up to log_cleared_upto_v1
--             p_step  bounds the segments and their bytes; NULL = no bound
-- Returns:    cleared     messages deleted
--             unfinished  the partitions that still have some
-- Algorithm:  the cursors move first, and their rows go; then segments go, and log_start moves
--             behind them. The hash rows stay until their time: a push that is repeated is still a
--             duplicate.
-- Tables:     log_partitions (update), log_segments (delete), those of job_letters_seek_v1,
--             log_cursors_clear_v1 and jobs_delete_v1
-- Locks:      log_consumers FOR UPDATE ascending by (partition_id, consumer_group), then their rows
--             of log_jobs
create or replace function queen.log_clear_v1(
    p_partition_ids uuid[], p_all boolean, p_step int, out cleared bigint, out unfinished uuid[]
)
language plpgsql
as $$
declare
    c_uptos constant bigint[] := array(
        select case when p_all then p.last_offset else queen.log_cleared_upto_v1(p.id) end
        from unnest(p_partition_ids) with ordinality as u (id, ord),
             queen.log_partition_v1(u.id) as p
        order by u.ord
    );
    v_ids uuid[];
    v_groups text[];
begin
    select array_agg(p.id), array_agg(c.consumer_group)
    into v_ids, v_groups
    from unnest(p_partition_ids, c_uptos) as u (id, upto),
         queen.log_partition_v1(u.id) as p,
         queen.log_cursors_v1(row(p.*)) as c
    where (c.cursor).committed < u.upto
      or (p_all and ((c.cursor).committed > u.upto or (c.cursor).batch_end is not null));
    perform from queen.log_cursors_lock_v1(v_ids, v_groups);
    if queen.job_letters_are_rewound_v1() then
        perform queen.job_letters_seek_v1(row(g.*), p.id, u.upto, u.upto, true)
        from unnest(p_partition_ids, c_uptos) as u (id, upto),
             queen.log_partition_v1(u.id) as p,
             queen.log_groups g
        where g.queue_id = p.queue_id and u.upto is not null;
    end if;
    perform queen.log_cursors_clear_v1(v_ids, v_groups, p_all);
    perform queen.jobs_delete_v1(
        c.group_id, p.id, 0, case when p_all then 9223372036854775807 else u.upto end, p_all)
    from unnest(p_partition_ids, c_uptos) as u (id, upto),
         queen.log_partition_v1(u.id) as p,
         queen.log_cursors_v1(row(p.*)) as c
    where (c.cursor).jobs_floor is not null;

    delete from queen.log_segments s
    where queen.storage_pace_v1(length(s.blob))
      and s.ctid = any (array(
              select t.place
              from (
                  select x.place, sum(x.bytes) over (rows unbounded preceding) - x.bytes as before
                  from unnest(p_partition_ids, c_uptos) as u (id, upto)
                  cross join lateral (
                      select y.ctid as place, length(y.blob) as bytes
                      from queen.log_segments y
                      where y.partition_id = u.id and y.base_offset <= u.upto
                      order by y.base_offset
                  ) as x
                  limit 10 * p_step
              ) as t
              where (t.before > p_step * 40000) is not true
          ));
    with moved as (
        update queen.log_partitions p
        set log_start = coalesce(h.base_offset, p.last_offset + 1), oldest_live_at = h.created_at
        from unnest(p_partition_ids, c_uptos) as u (id, upto)
        cross join lateral queen.log_partition_v1(u.id) as earlier
        left join lateral queen.log_head_v1(u.id, 0) as h on true
        cross join lateral queen.log_partition_row_v1(u.id) as r
        where p.ctid = r.place
        returning p.id,
                  p.log_start - earlier.log_start as messages,
                  p.log_start <= u.upto as has_more
    )
    select coalesce(sum(m.messages), 0), coalesce(array_agg(m.id) filter (where m.has_more), '{}')
    into cleared, unfinished
    from moved m;
end
$$;
