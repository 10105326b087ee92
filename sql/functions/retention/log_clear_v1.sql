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
-- Tables:     those of job_letters_seek_v1, log_cursors_clear_v1, jobs_delete_v1,
--             queue_size_forget_absent_v1 and log_segments_delete_v1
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
    perform queen.queue_size_forget_absent_v1(moved.id, moved.name)
    from unnest(v_ids, v_groups) as moved (id, name)
    where not p_all; -- otherwise nothing is left behind these cursors
    perform queen.jobs_delete_v1(
        c.group_id, p.id, p_upto => case when p_all then 9223372036854775807 else u.upto end,
        p_copies => p_all)
    from unnest(p_partition_ids, c_uptos) as u (id, upto),
         queen.log_partition_v1(u.id) as p,
         queen.log_cursors_v1(row(p.*)) as c
    where (c.cursor).jobs_floor is not null;

    select *
    into cleared, unfinished
    from queen.log_segments_delete_v1(p_partition_ids, c_uptos, p_step);
end
$$;
