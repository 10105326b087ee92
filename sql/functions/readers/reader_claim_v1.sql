-- reader_claim_v1: leases the next messages of a source for a reading queue, as a pop does.
--
-- Parameters: p_group_id  of queue_sources; p_lease  the lease's id
--             p_messages, p_partitions, p_bytes  the most that it takes
--             p_after  as of reader_page_v1, which also describes `reached`
-- Returns:    no rows if the place is gone, or its rules have just been settled. Otherwise a row
--             for each segment, by partition and offset, and a last row about the reader:
--             spread           as spread_in_effect_v1
--             encrypts         the reader has encryptionEnabled
--             room             copies that maxSize allows, up to p_messages; with 0, nothing was
--                              claimed
--             has_more         another claim may get more at once
--             is_filter        the reader is the hidden queue of a filtered group
--             From `copies` to `dedup_by` is a rule, as in reader_rules. The last row has the
--             current one. A segment that an earlier rule judges has its until_epoch, and the rule
--             itself unless the row before has the same.
-- Raises:     QR001 if the rules have changed during the call
-- Algorithm:  the reader's options are read again after the claim, so a message that was pushed
--             after a change is never judged by the old conditions.
--             The caller reads each batch up to its batch_end. So it also copies a message that
--             has used up the source's maxDeliveries, which a pop would set aside.
-- Tables:     queue_sources, reader_rules, queues, log_groups, log_segments (read), those of
--             queue_size_v1, reader_settle_v1, reader_obstacle_v1, reader_page_v1 and
--             reader_lease_v1
-- Locks:      those of the five functions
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
    spread int,
    dedups boolean,
    encrypts boolean,
    room int,
    has_more boolean,
    reached bigint,
    until_epoch bigint,
    copies boolean,
    condition text,
    condition_version int,
    partition_by text,
    keeps_partition boolean,
    dedup_by text,
    is_filter boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_rules_end constant bigint := queen.reader_rules_end_v1(p_group_id);
    v_link record;
    v_rule queen.reader_rules;
    v_page record;
    v_segment record;
    v_reached bigint := p_after;
    v_room bigint := p_messages;
    v_messages int := 0;
    v_partitions int := 0;
    v_has_more boolean := false;
begin
    -- 1. Settle earlier rules, and find how many messages the reader has room for.
    select link.reader_id, link.source_id, source.name as source, place.consumer_group,
           reader.max_size, reader.max_size > 0 as is_limited
    into v_link
    from queen.queue_sources link
    join queen.queues reader on reader.id = link.reader_id
    join queen.queues source on source.id = link.source_id
    join queen.log_groups place on place.id = link.group_id
    where link.group_id = p_group_id;
    if not found then
        return;
    end if;
    if c_rules_end is not null then
        perform queen.reader_settle_v1(p_group_id, v_link.source, c_rules_end);
        if queen.reader_rules_end_v1(p_group_id) is null then
            return; -- the next claim begins without the locks of that step
        end if;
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
            if c_rules_end is not null then
                select rule.*
                into v_rule
                from queen.log_segments segment
                join queen.reader_rules rule
                    on rule.group_id = p_group_id and rule.until_epoch > segment.epoch
                where segment.partition_id = v_segment.partition_id
                  and segment.base_offset = v_segment.base_offset
                order by rule.until_epoch
                limit 1;
                select v_rule.copies, v_rule.condition, v_rule.condition_version,
                       v_rule.partition_by, v_rule.keeps_partition, v_rule.dedup_by
                into copies, condition, condition_version, partition_by, keeps_partition, dedup_by
                where v_rule.until_epoch is distinct from until_epoch;
                until_epoch := v_rule.until_epoch;
            end if;
            return next;
        end loop;
    end if;

    -- 3. Describe the reader. If its intake has just ended, the pop may have registered the group
    -- again, so roll that back. Do the same if the segments may have got the wrong rules.
    return query
    select null::uuid, null, null::bigint, null::bigint, null::int, null::int, null::bytea,
           queues.name, queen.name_plain_v1(v_link.source), target.spread,
           queues.dedup_window_seconds > 0, queues.encryption_enabled,
           greatest(v_room, 0)::int,
           v_has_more or v_messages >= p_messages or v_partitions >= p_partitions,
           v_reached, null::bigint, not link.is_leaving, listed.condition, link.condition_version,
           nullif(queues.reads_partition_by, 'same'), queen.reader_keeps_partition_v1(queues),
           queues.reads_dedup_by, queues.filter_of is not null
    from queen.queue_sources link
    join queen.queues on queues.id = link.reader_id
    left join queen.reader_sources_v1(queues) as listed on listed.stored_name = v_link.source
    cross join queen.spread_in_effect_v1(queues.spread, queues.lease_scope) as target (spread)
    where link.group_id = p_group_id
      and queen.reader_rules_end_v1(p_group_id) is not distinct from c_rules_end;
    if not found then
        raise exception 'the options of the reader have just changed' using errcode = 'QR001';
    end if;
end
$$;
