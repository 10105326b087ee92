-- outbox_delay_v2: turns delayed messages of the outbox into timers, unless they repeat a message
-- of the log, or a job waits under their key.
--
-- Parameters: p_segments .. p_tell  probes, as of log_push_multi_v1
--             p_timers, p_timer_blobs  a segment of one frame for each row
--             p_ids               the rows; those that another keeper or an earlier try has moved
--                 are passed over
-- Returns:    the rows of log_push_multi_v1, each with the number of its postponements; none if no
--             row was moved
--             wait_ms  until the first timer is due
-- Algorithm:  one batch has the first row of each transaction id, and so takes all their locks.
--             Repeats follow in further batches. A held job keeps its time, which is its turn.
-- Tables:     outbox (delete), those of log_timers_push_v1, log_push_multi_v1,
--             push_repeats_settle_v1 and job_keys_merge_v1
-- Locks, in order: outbox FOR UPDATE ascending by id, log_timers ascending by (queue, timer_key),
--             those of queues_take_delays_v1, log_push_multi_v1 and job_keys_merge_v1
create or replace function queen.outbox_delay_v2(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_tell int,
    p_timers queen.segments,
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
    postponed int
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_rows record;
    v_batch record;
    v_first timestamptz;
    v_wait_ms bigint;
    v_probe queen.push_result;
    v_postponed int;
begin
    -- 1. Read what steps 5 and 6 need of the rows, which are deleted before then.
    select coalesce(
               array_agg(entry.message_id) filter (where entry.deliver_at > entry.pushed_at),
               '{}') as ahead,
           coalesce(array_agg(entry.message_id) filter (where entry.original_held), '{}') as held,
           array_agg(entry.queue) filter (where entry.unique_key is not null) as queues,
           array_agg(entry.unique_key) filter (where entry.unique_key is not null) as keys,
           array_agg(given.hash) filter (where entry.unique_key is not null) as hashes,
           array_agg(entry.message_id) filter (where entry.unique_key is not null) as ids
    into v_rows
    from unnest(p_ids, p_timers.hashes) as given (id, hash),
         lateral (select * from queen.outbox where outbox.id = given.id limit 1) as entry;

    -- 2. Lock the rows.
    perform
    from queen.outbox
    where outbox.id = any (p_ids)
    order by outbox.id
    for update;

    -- 3. Set their timers, in batches that have each key once.
    for v_batch in
        select array_agg(timer.push order by timer.queue, timer.key) as pushes,
               array_agg(timer.pushed_at order by timer.queue, timer.key) as pushed_at,
               min(timer.deliver_at) as first_at
        from (
            select entry.queue collate "C" as queue,
                   entry.transaction_id collate "C" as key,
                   entry.pushed_at, entry.deliver_at,
                   row_number()
                       over (
                           partition by entry.queue collate "C", entry.transaction_id collate "C"
                           order by entry.id) as batch,
                   (entry.queue, entry.transaction_id, entry.partition,
                    case
                        when queen.flow_kind_v1(entry.flow) > 0 then entry.deliver_at
                        else greatest(entry.deliver_at, now())
                    end,
                    convert_to(entry.transaction_id, 'UTF8'), entry.message_id, given.hash,
                    given.blob,
                    false, -- may_postpone
                    entry.undelayed, entry.flow, entry.original_held)::queen.timer_push as push
            from unnest(p_ids, p_timers.hashes, p_timer_blobs) as given (id, hash, blob)
            cross join lateral (
                select * from queen.outbox where outbox.id = given.id limit 1
            ) as entry
        ) as timer
        group by timer.batch
        order by timer.batch
    loop
        v_first := least(v_first, v_batch.first_at);
        perform queen.log_timers_push_v1(v_batch.pushes, v_batch.pushed_at);
    end loop;

    -- 4. Delete the rows. If there were none, another call has moved them.
    delete from queen.outbox where outbox.id = any (p_ids);
    v_wait_ms := ceil(extract(epoch from v_first - clock_timestamp()) * 1000);
    if v_wait_ms is null then
        return;
    end if;

    -- 5. Probe the log for their ids. A timer that repeats a message stays only if it postpones it.
    perform queen.queues_take_delays_v1(p_segments.queues, p_segments.partitions);
    for v_probe in
        select *
        from queen.log_push_multi_v1(p_segments, p_blobs, p_request_id, false, p_tell)
    loop
        select count(*)
        into v_postponed
        from queen.push_repeats_settle_v1(
            p_segments.queues, p_segments.partitions, p_segments.hashes,
            case when v_probe.dup_index is not null then array[v_probe] end,
            v_rows.ahead, v_rows.held) as settled
        where settled.postponers <> '{}';
        return query
        select v_probe.*, v_wait_ms, v_postponed;
    end loop;

    -- 6. Claim the unique keys. A job is dropped if another waits under its key.
    perform queen.job_keys_merge_v1(v_rows.queues, v_rows.keys, v_rows.hashes, v_rows.ids);
end
$$;
