-- outbox_delay_v2: turns delayed messages of the outbox into timers, unless they repeat a message
-- of the log, or a job waits under their key.
--
-- Parameters: p_queues .. p_tell  probes, as of log_push_multi_v1; p_retry is not used
--             p_timer_*           a segment of one frame for each row
--             p_ids               the rows; those that another keeper or an earlier try has moved
--                 are passed over
-- Returns:    the rows of log_push_multi_v1, each with the number of its postponements; none if no
--             row was moved
--             wait_ms  until the first timer is due
--             dropped  in its queue, a duplicate may have been meant to postpone a delayed message
-- Algorithm:  one batch has the first row of each transaction id, and so takes all their locks.
--             Repeats follow in further batches. A held job keeps its time, which is its turn.
-- Tables:     outbox (delete), those of push_receipt_v1, push_fired_is_held_v1,
--             outbox_timers_push_v1, log_push_multi_v1, push_repeats_settle_v1 and
--             job_keys_merge_v1
-- Locks, in order: outbox FOR UPDATE ascending by id, log_timers ascending by (queue, timer_key),
--             those of queues_take_delays_v1, log_push_multi_v1 and job_keys_merge_v1
create or replace function queen.outbox_delay_v2(
    p_queues text[],
    p_partitions text[],
    p_counts int[],
    p_hashes bytea[],
    p_verified bigint[],
    p_blobs bytea[],
    p_request_id uuid,
    p_retry boolean,
    p_verified_from bigint[],
    p_verified_ids uuid[],
    p_verified_at timestamptz[],
    p_unverified_at timestamptz[],
    p_suspect_segments int[],
    p_suspect_items int[],
    p_suspect_counts int[],
    p_suspect_offsets bigint[],
    p_tell int,
    p_timer_counts int[],
    p_timer_hashes bytea[],
    p_timer_blobs bytea[],
    p_ids bigint[]
)
returns table (
    ordinal int,
    status int,
    partition_id uuid,
    base_offset bigint,
    created_at timestamptz,
    dup_index int[],
    dup_offset bigint[],
    accepted boolean,
    told bytea,
    unknown_at timestamptz,
    behind boolean,
    wait_ms bigint,
    postponed int,
    dropped boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_dropped_in constant text[] := array(
        select distinct o.queue
        from unnest(p_ids, p_timer_hashes) as u (id, hash)
        cross join lateral (
            select *
            from queen.outbox x
            where x.id = u.id and x.deliver_at > x.pushed_at
            limit 1
        ) as o
        cross join lateral queen.push_receipt_v1(
            o.queue, queen.push_digest_v1(o.partition, o.transaction_id), now()) as r
        where case
                  when r.in_window and r.undelayed_hash is null
                      then queen.push_fired_is_held_v1(
                          r.queue_id, o.queue, o.partition, u.hash, r.fired_at)
              end
    );
    v_rows record;
    v_batch record;
    v_first timestamptz;
    v_wait_ms bigint;
    v_row queen.push_result;
    v_postponed int;
begin
    select coalesce(
               array_agg(o.message_id) filter (where o.deliver_at > o.pushed_at), '{}') as ahead,
           coalesce(array_agg(o.message_id) filter (where o.original_held), '{}') as held,
           array_agg(o.queue) filter (where o.unique_key is not null) as queues,
           array_agg(o.unique_key) filter (where o.unique_key is not null) as keys,
           array_agg(u.hash) filter (where o.unique_key is not null) as hashes,
           array_agg(o.message_id) filter (where o.unique_key is not null) as ids
    into v_rows
    from unnest(p_ids, p_timer_hashes) as u (id, hash),
         lateral (select * from queen.outbox x where x.id = u.id limit 1) as o;
    perform
    from queen.outbox o
    where o.id = any (p_ids)
    order by o.id
    for update;
    for v_batch in
        select array_agg(r.push order by r.queue, r.key) as pushes,
               array_agg(r.pushed_at order by r.queue, r.key) as pushed_at,
               min(r.deliver_at) as first_at
        from (
            select o.queue collate "C" as queue,
                   o.transaction_id collate "C" as key,
                   o.pushed_at, o.deliver_at,
                   row_number()
                       over (
                           partition by o.queue collate "C", o.transaction_id collate "C"
                           order by o.id) as batch,
                   (o.queue, o.transaction_id, o.partition,
                    case
                        when queen.flow_kind_v1(o.flow) > 0 then o.deliver_at
                        else greatest(o.deliver_at, now())
                    end,
                    convert_to(o.transaction_id, 'UTF8'), o.message_id, u.hash, u.blob, false,
                    o.undelayed, o.flow)::queen.timer_push as push
            from unnest(p_ids, p_timer_hashes, p_timer_blobs) as u (id, hash, blob)
            cross join lateral (select * from queen.outbox x where x.id = u.id limit 1) as o
        ) as r
        group by r.batch
        order by r.batch
    loop
        v_first := least(v_first, v_batch.first_at);
        perform queen.outbox_timers_push_v1(v_batch.pushes, v_batch.pushed_at);
    end loop;
    delete from queen.outbox o where o.id = any (p_ids);
    v_wait_ms := ceil(extract(epoch from v_first - clock_timestamp()) * 1000);
    if v_wait_ms is null then
        return;
    end if;
    perform queen.queues_take_delays_v1(p_queues, p_partitions);
    for v_row in
        select *
        from queen.log_push_multi_v1(
            p_queues, p_partitions, p_counts, p_hashes, p_verified, p_blobs, p_request_id, false,
            p_verified_from, p_verified_ids, p_verified_at, p_unverified_at, p_suspect_segments,
            p_suspect_items, p_suspect_counts, p_suspect_offsets, p_tell)
    loop
        select count(*)
        into v_postponed
        from queen.push_repeats_settle_v1(
            p_queues, p_partitions, p_hashes,
            case when v_row.dup_index is not null then array[v_row] end,
            v_rows.ahead, v_rows.held) as r
        where r.postponers <> '{}';
        return query
        select v_row.*, v_wait_ms, v_postponed, p_queues[v_row.ordinal] = any (c_dropped_in);
    end loop;
    perform queen.job_keys_merge_v1(v_rows.queues, v_rows.keys, v_rows.hashes, v_rows.ids);
end
$$;
