-- message_counts_measure_v1: brings message_counts up to date (README.md).
--
-- Algorithm:  one statement takes the changes and reads the active partitions, so a partition that
--             comes to rest meanwhile counts once.
--             A large measurement makes all hosts pause in proportion to what it has read.
-- Tables:     count_changes (delete), message_counts, stats (insert, update), queues, log_groups,
--             log_work, log_sweeps, log_catalog, those of counts_unbanked_v1 (read)
-- Locks, in order: advisory (try), rows of message_counts
create or replace function queen.message_counts_measure_v1()
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_rows_per_second constant int := 4000; -- of pause
    c_most_changes constant int := 200000; -- so that it ends after any absence of the keepers
    c_now constant timestamptz := clock_timestamp();
    v_rows bigint;
begin
    if not pg_try_advisory_xact_lock(hashtextextended('queen.message_counts', 42)) then
        return;
    end if;
    if exists (
        select
        from queen.stats last
        where last.topic = 'counts'
          and queen.json_number_v1(last.value, 'pause') > 0
          and extract(epoch from c_now - last.measured_at)
              between 0 and queen.json_number_v1(last.value, 'pause')
    ) then
        return;
    end if;

    with taken as (
        delete from queen.count_changes
        where ctid = any (array(select ctid from queen.count_changes limit c_most_changes))
        returning *
    ), changes as (
        select coalesce(
                   summed.queue_id,
                   (
                       select reader.queue_id
                       from queen.log_groups reader
                       where reader.id = summed.group_id
                   )) as queue_id,
               summed.group_id, summed.messages as banked, 0 as unbanked, summed.failed, 0 as rows
        from (
            select queue_id, group_id, sum(messages) as messages, sum(failed) as failed
            from taken
            group by queue_id, group_id
        ) as summed
        union all
        select active.queue_id, active.group_id, 0, active.messages, 0, active.rows
        from queen.counts_active_v1() as active
    ), totals as materialized (
        select queue_id, group_id, sum(banked) as banked, sum(unbanked) as unbanked,
               sum(failed) as failed, sum(rows) as rows
        from changes
        group by queue_id, group_id
    ), stored as (
        insert into queen.message_counts as counts
        select queue_id, group_id, banked, banked + unbanked, failed, c_now
        from totals
        where queue_id is not null and (banked, unbanked, failed) <> (0, 0, 0)
          and not exists (
              -- An upsert would lock, and so write, a row that it leaves as it is.
              select
              from queen.message_counts old_counts
              where (old_counts.queue_id, old_counts.group_id) = (totals.queue_id, totals.group_id)
                and (totals.banked, totals.failed) = (0, 0)
                and old_counts.messages >= old_counts.banked + totals.unbanked
          )
        on conflict (queue_id, group_id) do update
        set banked = counts.banked + excluded.banked,
            messages = greatest(counts.messages, counts.banked + excluded.messages),
            failed = counts.failed + excluded.failed,
            changed_at = excluded.changed_at
    )
    select coalesce(sum(rows), 0) into v_rows from totals;

    -- An old snapshot keeps the deleted changes, and a page of them costs about as much as a row.
    v_rows := v_rows + pg_relation_size('queen.count_changes') / 8192;
    if v_rows >= c_rows_per_second
        or not exists (select from queen.stats where topic = 'counts') -- for metrics_counts_v1
    then
        insert into queen.stats (topic, value, measured_at)
        values ('counts', jsonb_build_object('pause', v_rows / c_rows_per_second), c_now)
        on conflict (topic) do update
        set value = excluded.value, measured_at = excluded.measured_at;
    end if;
end
$$;
