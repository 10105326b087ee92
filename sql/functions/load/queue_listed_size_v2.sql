-- queue_listed_size_v2: the messages that count towards maxSize, in a queue where the lag of some
-- groups does not: that of reading queues, and of absent groups.
--
-- Returns:    pending  NULL if the caller must count the whole queue instead
--             partitions, open  how many partitions and open rows of log_jobs it has counted
-- Algorithm:  it reads only the work lists of the other groups, so a group that is far behind costs
--             nothing. In a source, a group that is being seeded counts where it has cursors.
--             Elsewhere the lists must have all that is pending, so a present group must follow
--             every partition, and none may be in its seeding. A job queue gains nothing here: it
--             has few partitions.
--             A filtered group counts as in filter_lags_v1.
-- Tables:     log_catalog, queue_sources, log_groups, those of absent_groups_v1, log_listed_v1,
--             cursor_lag_v1, filter_lags_v1 and partition_load_v2 (read)
-- Locks:      none
create or replace function queen.queue_listed_size_v2(
    p_queue_id uuid, out pending bigint, out partitions bigint, out open bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_is_source boolean;
    v_has_filters boolean;
    v_absent text[];
    v_groups bigint[];
    v_covers boolean;
    v_partitions uuid[];
begin
    select exists (select from queen.queue_sources link where link.source_id = p_queue_id),
           exists (select from queen.queues hidden where hidden.filter_of = p_queue_id),
           array(
               select absent.consumer_group
               from queen.absent_groups_v1(p_queue_id) as absent
               where absent.sought_at is null
           )
    into v_is_source, v_has_filters, v_absent;
    if not v_is_source then
        if v_absent = '{}' then
            return;
        elsif queen.job_partition_of_v1(p_queue_id) is not null then
            return;
        end if;
    end if;

    select array_agg(consumer.id),
           bool_or(consumer.cursors_from is not null) and not bool_or(consumer.seeding)
    into v_groups, v_covers
    from queen.log_groups consumer
    where consumer.queue_id = p_queue_id
      and consumer.consumer_group <> all (v_absent)
      and (queen.group_is_filter_place_v1(consumer.consumer_group)
           or not exists (select from queen.queue_sources link where link.group_id = consumer.id));
    if not v_is_source and v_covers is not true then
        return;
    end if;
    v_partitions := array(
        select listed.partition_id
        from unnest(v_groups) as consumer (id),
             queen.log_listed_v1(p_queue_id, consumer.id) as listed
        union
        select active.id from queen.filter_active_v1(p_queue_id) as active where v_has_filters
    );
    partitions := cardinality(v_partitions);

    if not v_is_source then
        select coalesce(sum(load.pending), 0), coalesce(sum(load.open), 0)
        into pending, open
        from unnest(v_partitions) as active (id),
             queen.partition_load_v2(active.id, null, false) as load;
        return;
    end if;
    select coalesce(sum(slowest.lag), 0), coalesce(sum(slowest.open), 0)
    into pending, open
    from unnest(v_partitions) as active (id)
    cross join lateral queen.log_partition_v1(active.id) as stored
    cross join lateral (
        select max(consumer.lag) as lag, sum(consumer.open) as open
        from (
            select own.lag, own.open
            from queen.cursor_lag_v1(active.id) as own,
                 queen.cursor_is_absent_v1(row(stored.*), own.consumer_group, own.cursor) as verdict
            where own.group_id = any (v_groups) and not verdict.is_absent
            union all
            select filtered.pending, filtered.open
            from queen.filter_lags_v1(active.id) as filtered
            where v_has_filters
        ) as consumer
    ) as slowest;
end
$$;
