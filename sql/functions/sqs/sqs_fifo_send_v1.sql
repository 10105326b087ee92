-- sqs_fifo_send_v1: stores messages of FIFO queues with their deduplication keys, all or none.
--
-- Parameters: p_segments, p_blobs  by name, each partition once
--             p_keys, p_message_ids  of their messages, in order. A queue has each key once.
-- Returns:    rows for messages, by their place from 1, and none if maxSize leaves no room:
--             stored     a row for each
--             missing    a row for each whose queue does not exist. Nothing was stored.
--             duplicate  a row for each whose key is in use, with the original. Nothing was stored.
-- Algorithm:  a send waits for another that has inserted its key, and so a repeat of the call finds
--             its own messages.
--             The transaction ids are new, so the log is not searched for them.
-- Tables:     sqs_keys (insert, update), queues (read), those of the functions called
-- Locks, in order: sqs_keys ascending by (queue_id, digest), those of queue_room_take_v1 and
--             sqs_partitions_lock_v1
create or replace function queen.sqs_fifo_send_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_keys bytea[],
    p_message_ids uuid[]
)
returns table (
    place int,
    outcome text,
    message_id uuid,
    created_at timestamptz,
    "offset" bigint,
    partition_id uuid
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    -- A subscript into the field would scan it.
    c_partitions constant text[] := p_segments.partitions;
    c_window constant interval := '300 seconds';
    c_now constant timestamptz := clock_timestamp();
    v_queue_ids uuid[]; -- by place, as are the next two
    v_segments int[];
    v_steps int[]; -- from the base of its segment
    v_is_limited boolean; -- any of the queues
    v_claimed uuid[]; -- message ids
    v_ids uuid[]; -- by segment, as are the next two
    v_bases bigint[];
    v_times timestamptz[];
begin
    -- 1. Find the queue and the segment of each message. Stop if a queue is missing.
    select array_agg(queue.id order by segment.ord, nth),
           array_agg(segment.ord order by segment.ord, nth),
           array_agg(nth - 1 order by segment.ord, nth),
           bool_or(queue.is_limited)
    into v_queue_ids, v_segments, v_steps, v_is_limited
    from unnest(p_segments.queues, p_segments.counts)
        with ordinality as segment (name, count, ord)
    left join lateral (
        select queues.id, queues.max_size > 0 as is_limited
        from queen.queues
        where queues.name = segment.name
        limit 1
    ) as queue on true
    cross join lateral generate_series(1, segment.count) as nth;
    if array_position(v_queue_ids, null) is not null then
        return query
        select missing_place, 'missing' as outcome, null::uuid as message_id,
               null::timestamptz as created_at, null::bigint as "offset", null::uuid as partition_id
        from unnest(array_positions(v_queue_ids, null)) as missing_place;
        return;
    end if;

    begin
        -- 2. Claim the deduplication keys that are new or have expired.
        with claimed as (
            insert into queen.sqs_keys as dedup_key (queue_id, digest, message_id, expires_at)
            select message.*, c_now + c_window
            from unnest(v_queue_ids, p_keys, p_message_ids) as message (queue_id, digest, id)
            order by message.queue_id, message.digest
            on conflict (queue_id, digest)
            do update
            set message_id = excluded.message_id, expires_at = excluded.expires_at
            where dedup_key.expires_at <= c_now
            returning dedup_key.message_id
        )
        select array(select claimed.message_id from claimed)
        into v_claimed;

        -- 3. If some keys are in use, return their originals and give up the claims.
        if cardinality(v_claimed) < cardinality(p_keys) then
            return query
            select message.ord::int, 'duplicate' as outcome, original.message_id,
                   original.created_at, original."offset", null::uuid as partition_id
            from unnest(v_queue_ids, p_keys, p_message_ids)
                with ordinality as message (queue_id, digest, id, ord)
            cross join lateral (
                select *
                from queen.sqs_keys
                where sqs_keys.queue_id = message.queue_id and sqs_keys.digest = message.digest
                limit 1
            ) as original
            where message.id not in (select unnest(v_claimed));
            raise sqlstate 'QT001';
        end if;

        -- 4. Give them up too if maxSize leaves no room.
        if not queen.queue_room_take_v1(
                p_segments.queues, p_segments.counts,
                p_requests => array_fill(0, array[cardinality(p_segments.queues)]),
                p_acked => '{}', p_acked_by => '{}')
        then
            raise sqlstate 'QT001';
        end if;
    exception when sqlstate 'QT001' then
        -- This rolls back the claims. The rows that were returned stay.
        perform queen.await_standby_v1();
        return;
    end;

    -- 5. Lock the partitions, and store the segments.
    v_ids := queen.sqs_partitions_lock_v1(p_segments);
    select array_agg(stored.base_offset order by stored.ordinal),
           array_agg(stored.created_at order by stored.ordinal)
    into v_bases, v_times
    from queen.log_allocate_v1(
        queen.segments_by_id_v1(v_ids, p_segments.counts, p_segments.hashes), p_blobs,
        p_request_id => null, p_unlimited => not v_is_limited
    ) as stored;

    -- 6. Record each message's time and offset with its key, for the answer to a duplicate.
    return query
    update queen.sqs_keys dedup_key
    set created_at = v_times[message.segment],
        "offset" = v_bases[message.segment] + message.step,
        partition_hash = queen.partition_hash_v1(c_partitions[message.segment])
    from unnest(v_queue_ids, p_keys, v_segments, v_steps)
        with ordinality as message (queue_id, digest, segment, step, ord)
    cross join lateral (
        select sqs_keys.ctid as place
        from queen.sqs_keys
        where sqs_keys.queue_id = message.queue_id and sqs_keys.digest = message.digest
        limit 1
    ) as key_row
    where dedup_key.ctid = key_row.place
    returning message.ord::int, 'stored' as outcome, dedup_key.message_id, dedup_key.created_at,
              dedup_key."offset", v_ids[message.segment] as partition_id;
end
$$;
