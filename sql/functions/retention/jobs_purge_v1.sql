-- jobs_purge_v1: one bounded step of deleting the rows of removed groups, old cancelled timers, and
-- the rows of group 0 whose messages are gone. It also calls job_letters_sweep_v1,
-- job_attempts_purge_v1, job_receipts_purge_v1 and flow_history_purge_v1.
--
-- Returns:    rows deleted
-- Algorithm:  it steps through the groups that have rows.
-- Tables:     log_jobs, cancelled_timers (delete), log_groups, queues, log_partitions (read)
-- Locks:      those rows FOR UPDATE SKIP LOCKED
create or replace function queen.jobs_purge_v1(p_max_rows int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
declare
    v_group_id bigint := 0;
    v_rows bigint;
    v_total bigint;
begin
    delete from queen.cancelled_timers t
    where t.ctid = any (array(
                  select x.ctid
                  from queen.cancelled_timers x
                  where x.kept_until < now()
                  order by x.kept_until
                  limit p_max_rows
                  for update skip locked
              ));
    get diagnostics v_total = row_count;
    delete from queen.log_jobs j
    where j.ctid = any (array(
                  select l.place
                  from queen.job_row_partitions_v1(0) as u (id)
                  cross join lateral (
                      select x.ctid as place
                      from queen.log_jobs x
                      where x.group_id = 0
                        and x.partition_id = u.id
                        and x."offset" < coalesce(
                            (select p.log_start from queen.log_partition_v1(u.id) as p),
                            1::bigint << 62)
                      for update skip locked
                  ) as l
                  limit p_max_rows
              ));
    get diagnostics v_rows = row_count;
    v_total := v_total + v_rows;
    while v_total < p_max_rows loop
        select j.group_id
        into v_group_id
        from queen.log_jobs j
        where j.group_id > v_group_id
        order by j.group_id
        limit 1;
        exit when not found;
        continue when exists (
                select
                from queen.log_groups g
                join queen.queues q on q.id = g.queue_id
                where g.id = v_group_id
            );
        delete from queen.log_jobs j
        where j.ctid = any (array(
                      select x.ctid
                      from queen.log_jobs x
                      where x.group_id = v_group_id
                      limit p_max_rows
                      for update skip locked
                  ));
        get diagnostics v_rows = row_count;
        perform queen.retry_tallies_void_v1(v_group_id) where v_rows > 0;
        v_total := v_total + v_rows;
    end loop;
    return v_total + queen.job_letters_sweep_v1(p_max_rows)
            + queen.job_attempts_purge_v1(p_max_rows) + queen.job_receipts_purge_v1(p_max_rows)
            + queen.flow_history_purge_v1(p_max_rows);
end
$$;
