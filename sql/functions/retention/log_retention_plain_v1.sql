-- log_retention_plain_v1: log_retention_cut_v1 for many partitions at once, as far as they are
-- plain (README.md). It leaves the others unchanged.
--
-- Parameters: aligned, of which it takes the first c_most_partitions:
--             p_partition_ids
--             p_befores  the segments from before this time go
--             p_uptos    but none beyond this offset; NULL = no bound
--             p_kinds    for retention_history. With completed_retention, only consumed ones go.
-- Returns:    segments deleted
-- Tables:     queues, log_segments (read), log_consumers (update), retention_history (insert),
--             those of log_cursors_v1, group_loss_add_v1 and log_segments_delete_v1
-- Locks, in order: log_partitions FOR NO KEY UPDATE and log_consumers FOR UPDATE, both SKIP LOCKED,
--             so the caller may hold others; those of group_loss_add_v1
create or replace function queen.log_retention_plain_v1(
    p_partition_ids uuid[], p_befores timestamptz[], p_uptos bigint[], p_kinds text[]
)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_most_partitions constant int := 100;
    c_most_segments constant int := 16; -- of a partition
    c_most_bytes constant int := 64 << 10; -- of a partition
    v_locked uuid[];
    v_copies uuid[];
    v_ids uuid[];
    v_ends bigint[];
    v_kinds text[];
    v_cursors tid[];
    v_segments bigint;
begin
    v_locked := queen.log_partitions_lock_v1(p_partition_ids[:c_most_partitions], false);
    v_copies := queen.log_partitions_lock_v1(
        array(
            select copies.id
            from unnest(v_locked) as held (id), queen.filter_partitions_v1(held.id) as copies
        ),
        false);

    -- 1. Find the plain partitions, and lock their cursors that lose messages. A partition is plain
    --    only if those of its copies are, which are cut with it.
    with named as materialized (
        select part as stored, given.*
        from unnest(p_partition_ids[:c_most_partitions], p_befores[:c_most_partitions],
                    p_uptos[:c_most_partitions], p_kinds[:c_most_partitions])
                 as given (id, before, upto, kind)
        cross join lateral queen.log_partition_v1(given.id) as part
        where given.id = any (v_locked)
          and not starts_with(queen.partition_label_v1(part.name), 'Default')
    ), plain_queues as materialized (
        select queue.id, queue.retention_keep_last, queue.filtered_groups is not null as has_copies
        from queen.queues queue
        where queue.id = any (array(select (named.stored).queue_id from named))
          and not queen.queue_has_jobs_v1(queue)
    ), due as materialized (
        select named.stored, named.kind, front.end_offset, plain_queues.has_copies
        from named
        join plain_queues on plain_queues.id = (named.stored).queue_id
        cross join lateral (
            select case
                when named.kind = 'completed_retention'
                    then (
                        select least(
                            case
                                when bool_or(queen.group_completes_v1(reader.consumer_group))
                                    then min(reader.committed)
                                else -1
                            end,
                            case
                                when plain_queues.has_copies
                                    then queen.filter_passed_v1(named.id, p_group => null)
                            end)
                        from queen.log_cursors_v1(named.stored) as reader
                    )
                else named.upto
            end as upto
            offset 0
        ) as bound
        cross join lateral (
            select max(segment.end_offset) as end_offset, sum(segment.bytes) as bytes
            from (
                select stored.end_offset, stored.created_at, length(stored.blob) as bytes
                from queen.log_segments stored
                where stored.partition_id = named.id
                order by stored.base_offset
                limit c_most_segments
            ) as segment
            where segment.created_at < named.before
              and (segment.end_offset > bound.upto) is not true
              and queen.log_spared_until_v1(
                  segment.end_offset, (named.stored).last_offset,
                  plain_queues.retention_keep_last) is null
        ) as front
        where front.bytes <= c_most_bytes
    ), cuts as materialized (
        select (due.stored).id as source_id, due.stored, due.kind, due.end_offset
        from due
        union all
        select (due.stored).id, part, due.kind,
               queen.filter_offset_v1(part.id, due.end_offset + 1) - 1
        from due
        cross join lateral queen.filter_partitions_v1((due.stored).id) as copies
        cross join lateral queen.log_partition_v1(copies.id) as part
        where due.has_copies
    ), checked as materialized (
        select (due.stored).id, due.source_id, due.end_offset, due.kind, readers.places,
               due.end_offset >= (due.stored).log_start as has_segments,
               bool_and(readers.obstacles = 0 and (due.stored).id = any (v_locked || v_copies))
                   over (partition by due.source_id) as is_plain
        from cuts as due
        cross join lateral (
            select array_agg(held.place) filter (where held.place is not null) as places,
                   count(*) filter (
                       where (reader.cursor).jobs_floor is not null
                          or (reader.cursor).set_aside is not null
                          or loser.loses and held.place is null) as obstacles
            from queen.log_cursors_v1(due.stored) as reader
            cross join lateral (
                select (reader.cursor).committed is not null
                   and (reader.committed < due.end_offset
                        or (reader.cursor).batch_end is not null
                           and (reader.cursor).attempt_offset <= due.end_offset) as loses
            ) as loser
            left join lateral (
                select consumer.ctid as place
                from queen.log_cursor_row_v1((due.stored).id, reader.consumer_group) as seen,
                     queen.log_consumers consumer
                where loser.loses
                  and consumer.ctid = seen.place
                  and consumer.batch_end is null
                  and consumer.batch_retry_count = 0
                  and (consumer.released_at > now()) is not true
                for update of consumer skip locked
            ) as held on true
        ) as readers
    ), plain as (
        select * from checked where checked.is_plain and checked.has_segments
    )
    select array_agg(plain.id), array_agg(plain.end_offset), array_agg(plain.kind),
           array(select unnest(each.places) from plain as each)
    into v_ids, v_ends, v_kinds, v_cursors
    from plain;
    if v_ids is null then
        return 0;
    end if;

    -- 2. Count the losses as groups_unfinished_v1 does. Update the cursors for the reason of
    --    log_retention_cursors_v1.
    perform queen.group_loss_add_v1(
        part.queue_id, reader.group_id, sum(lost.messages)::bigint, min(head.created_at))
    from unnest(v_ids, v_ends, v_kinds) as cut (id, end_offset, kind)
    cross join lateral queen.log_partition_v1(cut.id) as part
    cross join lateral (
        select known.group_id, known.consumer_group, known.committed
        from queen.log_cursors_v1(row(part.*)) as known
        union all
        select 0, null, cleared.upto
        from queen.log_cleared_v1(part.queue_id, part.id) as cleared
        where not exists (select from queen.present_cursors_v1(row(part.*)))
    ) as reader
    left join lateral queen.group_metadata_v1(part.queue_id, reader.consumer_group) as subscription
        on true
    cross join lateral (
        select least(
            cut.end_offset - greatest(reader.committed, part.log_start - 1),
            case when subscription.conflation then (cut.end_offset = part.last_offset)::int end)
    ) as lost (messages)
    cross join lateral queen.log_head_v1(
        cut.id, greatest(reader.committed + 1, part.log_start)) as head
    where cut.kind <> 'completed_retention' and lost.messages > 0
    group by part.queue_id, reader.group_id;
    update queen.log_consumers consumer
    set shelved = queen.log_unshelve_v1(row(consumer.*))
    where consumer.ctid = any (v_cursors);

    -- 3. Record the segments, and delete them.
    with recorded as (
        insert into queen.retention_history (queue_id, retention_type, segments, messages)
        select catalog.queue_id, cut.kind, count(*),
               sum(segment.end_offset - segment.base_offset + 1)
        from unnest(v_ids, v_ends, v_kinds) as cut (id, end_offset, kind)
        cross join lateral queen.log_catalog_v1(cut.id) as catalog
        join queen.log_segments segment
            on segment.partition_id = cut.id and segment.base_offset <= cut.end_offset
        where cut.id = any (v_locked)
        group by catalog.queue_id, cut.kind
        returning retention_history.segments
    )
    select sum(recorded.segments) into v_segments from recorded;
    perform queen.log_segments_delete_v1(v_ids, v_ends, p_step => null);
    return v_segments;
end
$$;
