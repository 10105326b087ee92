-- reader_claim_v1: leases the next messages of a source for a reading queue, as a pop does.
--
-- Parameters: p_group_id  of queue_sources; p_lease  the lease's id
--             p_messages, p_partitions, p_bytes  the most that it takes
--             p_after  as of reader_page_v1, which also describes `reached`
-- Returns:    no rows if the queue does not read that source any more. Otherwise a row for each
--             segment, by partition and offset, and a last row about the reader:
--             spread           as spread_in_effect_v1
--             keeps_partition  a copy goes to the partition of the same name
--             encrypts         the reader has encryptionEnabled
--             room             copies that maxSize allows, up to p_messages; with 0, nothing was
--                              claimed
--             has_more         another claim may get more at once
--             condition_version  for reader_commit_v1
-- Algorithm:  the reader's options are read again after the claim, so a message that was pushed
--             after a change is never judged by the old conditions.
--             The caller reads each batch up to its batch_end. So it also copies a message that
--             has used up the source's maxDeliveries, which a pop would set aside.
-- Tables:     queue_sources, queues, log_groups (read), those of queue_size_v1,
--             reader_obstacle_v1, reader_page_v1 and reader_lease_v1
-- Locks:      those of the four functions
create or replace function queen.reader_claim_v1(
    p_group_id bigint,
    p_lease text,
    p_lease_seconds int,
    p_messages int,
    p_partitions int,
    p_bytes int,
    p_after bigint
)
returns table (
    partition_id uuid,
    partition text,
    batch_end bigint,
    base_offset bigint,
    start_idx int,
    take int,
    blob bytea,
    reader text,
    source text,
    condition text,
    partition_by text,
    spread int,
    keeps_partition boolean,
    dedups boolean,
    encrypts boolean,
    room int,
    has_more boolean,
    reached bigint,
    dedups_by_message boolean,
    condition_version int
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_link record;
    v_page record;
    v_segment record;
    v_reached bigint := p_after;
    v_room bigint := p_messages;
    v_messages int := 0;
    v_partitions int := 0;
    v_has_more boolean := false;
begin
    -- 1. Find how many messages the reader has room for.
    select link.reader_id, link.source_id, source.name as source, place.consumer_group,
           reader.max_size,
           queen.queue_is_limited_v1(reader.max_size, reader.enforce) as is_limited
    into v_link
    from queen.queue_sources link
    join queen.queues reader on reader.id = link.reader_id
    join queen.queues source on source.id = link.source_id
    join queen.log_groups place on place.id = link.group_id
    where link.group_id = p_group_id;
    if not found then
        return;
    end if;
    if v_link.is_limited then
        v_room := least(
            v_room,
            v_link.max_size - queen.queue_size_v1(v_link.reader_id, v_link.max_size - v_room));
    end if;

    -- 2. Claim.
    if v_room <= 0 then
        perform queen.reader_obstacle_v1(p_group_id, 'full', null);
    else
        v_page := queen.reader_page_v1(v_link.source, v_link.consumer_group, p_after, p_partitions);
        v_reached := v_page.reached;
        v_has_more := v_page.has_more;
        for v_segment in
            select *
            from queen.reader_lease_v1(
                v_link.source_id, v_link.source, v_link.consumer_group, v_page.ready,
                (array[p_messages], array[p_partitions], array[p_lease_seconds], array[p_lease],
                 '{false}', null, null, p_bytes, null, null))
        loop
            v_has_more := v_has_more or v_segment.more;
            continue when v_segment.partition_id is null;
            v_partitions :=
                v_partitions + (v_segment.partition_id is distinct from partition_id)::int;
            v_messages := v_messages + v_segment.take;
            partition_id := v_segment.partition_id;
            partition := queen.partition_label_v1(v_segment.partition);
            batch_end := v_segment.batch_end;
            base_offset := v_segment.base_offset;
            start_idx := v_segment.start_idx;
            take := v_segment.take;
            blob := v_segment.blob;
            return next;
        end loop;
    end if;

    -- 3. Describe the reader. If its intake has just ended, the pop may have registered the group
    -- again, so roll that back. Do the same if it has just got options that the caller cannot obey.
    return query
    select null::uuid, null, null::bigint, null::bigint, null::int, null::int, null::bytea,
           queues.name, listed.name, listed.condition,
           nullif(queues.reads_partition_by, 'same'), target.spread,
           queen.reader_keeps_partition_v1(queues),
           queues.dedup_window_seconds > 0, queues.encryption_enabled,
           greatest(v_room, 0)::int,
           v_has_more or v_messages >= p_messages or v_partitions >= p_partitions,
           v_reached, (queues.reads_dedup_by = 'message') is true, link.condition_version
    from queen.queue_sources link
    join queen.queues on queues.id = link.reader_id
    cross join queen.reader_sources_v1(queues) as listed
    cross join queen.spread_in_effect_v1(queues.spread, queues.lease_scope) as target (spread)
    where link.group_id = p_group_id
      and listed.stored_name = v_link.source;
    if not found then
        raise exception 'the options of the reader have just changed' using errcode = 'QR001';
    end if;
end
$$;
