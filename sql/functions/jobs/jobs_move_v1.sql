-- jobs_move_v1: what a cursor's rows add to the counts of group_move_v1.
--
-- Parameters: p_to     the new committed offset
--             p_drops  all open rows go, as in a seek to the end or the removal of the group;
--                 otherwise those of jobs_seek_v1
-- Returns:    leases  the running rows that go
-- Algorithm:  a message is skipped if it is pending only before the move, and redelivered if it is
--             pending only after it, or if it loses its lease and stays pending.
--             The open rows are counted apart from the cancelled ones, because the index has all
--             that they need.
--             With p_drops, a cancelled job that the cursor has passed counts like any other
--             message, so its row is not read.
-- Tables:     those of retry_tally_v1, jobs_open_v1 and jobs_counted_v1 (read)
-- Locks:      none
create or replace function queen.jobs_move_v1(
    p_partition queen.log_partitions,
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_to bigint,
    p_drops boolean,
    out skipped bigint,
    out redelivered bigint,
    out leases bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_from constant bigint := greatest(p_cursor.committed, p_partition.log_start - 1);
    c_to constant bigint := greatest(p_to, p_partition.log_start - 1);
    v_tally queen.retry_tallies;
begin
    select *
    into v_tally
    from queen.retry_tally_v1(p_group_id, p_partition.id, c_from + 1, c_now) as t
    where t.head <= c_to + 1 or (t.copies = 0 and t.first > c_to); -- its rows are all on one side
    select count(*) filter (where p_drops and j."offset" <= c_to)
               - count(*) filter (where j."offset" > c_from and j."offset" <= c_to),
           -count(*) filter (where j."offset" > c_to and j."offset" <= c_from and not r.is_running),
           count(*)
               filter (
                   where r.is_running and (p_drops or (j."offset" > c_to and j."offset" <= c_from)))
    into skipped, redelivered, leases
    from (
        select o."offset", o.leased_at, o.due_at
        from queen.jobs_open_v1(p_group_id, p_partition.id, p_cursor.jobs_floor) as o
        where v_tally.head is null
        union all
        select o."offset", o.leased_at, o.due_at
        from queen.jobs_untallied_v1(v_tally) as o
        where v_tally.head is not null
    ) as j
    cross join lateral (
        select j.leased_at is not null and j.due_at >= statement_timestamp() as is_running
    ) as r;
    if v_tally.head > c_to + 1 then
        redelivered := redelivered - v_tally.retries;
    elsif p_drops then
        skipped := skipped + coalesce(v_tally.retries, 0);
    end if;

    select skipped - count(*) filter (where j."offset" <= c_to),
           redelivered + count(*) filter (where p_drops and j."offset" > c_to)
               - count(*) filter (where j."offset" <= c_from)
    into skipped, redelivered
    from queen.jobs_counted_v1(
        p_group_id, p_partition.id, 'infinity',
        case when p_drops then c_from else least(c_from, c_to) end + 1) as j
    where p_cursor.jobs_floor is not null
      and (j."offset" > c_from
           or (queen.job_is_withdrawn_v1(j)
               and (select queen.job_cursor_is_v1(p_partition.id, p_cursor.consumer_group))));
end
$$;
