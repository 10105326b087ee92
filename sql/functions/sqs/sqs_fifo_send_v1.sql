-- sqs_fifo_send_v1: stores messages of FIFO queues with their deduplication keys, all or none.
--
-- Parameters: p_counts, p_hashes, p_blobs, p_queues, p_partitions  segments, as of
--                 log_push_multi_v1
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
    p_counts int[],
    p_hashes bytea[],
    p_blobs bytea[],
    p_queues text[],
    p_partitions text[],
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
    c_window constant interval := '300 seconds';
    c_now constant timestamptz := clock_timestamp();
    v_queue_ids uuid[]; -- by place, as are the next two
    v_segments int[];
    v_steps int[]; -- from the base of its segment
    v_claimed uuid[]; -- message ids
    v_ids uuid[]; -- by segment, as are the next two
    v_bases bigint[];
    v_times timestamptz[];
begin
    select array_agg(q.id order by u.ord, n), array_agg(u.ord order by u.ord, n),
           array_agg(n - 1 order by u.ord, n)
    into v_queue_ids, v_segments, v_steps
    from unnest(p_queues, p_counts) with ordinality as u (name, count, ord)
    left join lateral (select x.id from queen.queues x where x.name = u.name limit 1) as q on true
    cross join lateral generate_series(1, u.count) as n;
    if array_position(v_queue_ids, null) is not null then
        return query
        select n, 'missing', null::uuid, null::timestamptz, null::bigint, null::uuid
        from unnest(array_positions(v_queue_ids, null)) as n;
        return;
    end if;

    begin
        with claimed as (
            insert into queen.sqs_keys as k (queue_id, digest, message_id, expires_at)
            select u.*, c_now + c_window
            from unnest(v_queue_ids, p_keys, p_message_ids) as u (queue_id, digest, id)
            order by u.queue_id, u.digest
            on conflict (queue_id, digest)
            do update
            set message_id = excluded.message_id, expires_at = excluded.expires_at
            where k.expires_at <= c_now
            returning k.message_id
        )
        select array(select c.message_id from claimed c)
        into v_claimed;
        if cardinality(v_claimed) < cardinality(p_keys) then
            return query
            select u.ord::int, 'duplicate', k.message_id, k.created_at, k."offset", null::uuid
            from unnest(v_queue_ids, p_keys, p_message_ids)
                with ordinality as u (queue_id, digest, id, ord)
            cross join lateral (
                select *
                from queen.sqs_keys x
                where x.queue_id = u.queue_id and x.digest = u.digest
                limit 1
            ) as k
            where u.id not in (select unnest(v_claimed));
            raise sqlstate 'QT001';
        end if;
        if not queen.queue_room_take_v1(
                p_queues, p_counts, array_fill(0, array[cardinality(p_queues)]), '{}', '{}')
        then
            raise sqlstate 'QT001';
        end if;
    exception when sqlstate 'QT001'
    then -- rolls back; the rows that were returned stay
        perform queen.await_standby_v1();
        return;
    end;

    v_ids := queen.sqs_partitions_lock_v1(p_queues, p_partitions, p_counts);
    select array_agg(a.base_offset order by a.ordinal), array_agg(a.created_at order by a.ordinal)
    into v_bases, v_times
    from queen.log_allocate_v1(v_ids, p_counts, p_hashes, p_blobs, null) as a;
    return query
    update queen.sqs_keys k
    set created_at = v_times[u.segment], "offset" = v_bases[u.segment] + u.step
    from unnest(v_queue_ids, p_keys, v_segments, v_steps)
        with ordinality as u (queue_id, digest, segment, step, ord)
    cross join lateral (
        select x.ctid as place
        from queen.sqs_keys x
        where x.queue_id = u.queue_id and x.digest = u.digest
        limit 1
    ) as r
    where k.ctid = r.place
    returning u.ord::int, 'stored', k.message_id, k.created_at, k."offset", v_ids[u.segment];
end
$$;
