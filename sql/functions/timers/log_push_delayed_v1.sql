-- log_push_delayed_v1: stores the delayed items of a push.
--
-- Parameters: p_segments .. p_tell  probes, as of log_push_multi_v1. There is no p_retry, because a
--                 timer knows its own message.
--             p_timer_*           as log_timers_apply_v1
--             p_new_ids           the broker has just made every transaction id, so the log has
--                 none of them. The probes then only create their partitions: they lock none, and
--                 have no rows in the result.
-- Returns:    the rows of log_push_multi_v1, and then a row for each timer in input order:
--             timer_status and txn as from log_timers_apply_v1, or the status logged if it repeats
--             a message of the log. postpones: it repeats one, and was stored
-- Tables:     those of log_timers_apply_v1, log_push_multi_v1 and push_repeats_settle_v1
-- Locks, in order: those of log_timers_apply_v1, queues_take_delays_v1 and log_push_multi_v1
create or replace function queen.log_push_delayed_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_tell int,
    p_timer_ops text[],
    p_timer_queues text[],
    p_timer_keys text[],
    p_timer_partitions text[],
    p_timer_delays_us bigint[],
    p_timer_txns bytea[],
    p_timer_ids uuid[],
    p_timer_hashes bytea[],
    p_timer_blobs bytea[],
    p_new_ids boolean,
    p_timer_flows jsonb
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
    timer_status text,
    txn bytea,
    postpones boolean
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_statuses text[];
    v_txns bytea[];
    v_row queen.push_result;
    v_probes queen.push_result[];
    v_logged uuid[];
    v_postponed uuid[];
begin
    -- 1. Store the timers.
    select array_agg(timer.status order by timer.ordinal),
           array_agg(timer.txn order by timer.ordinal)
    into v_statuses, v_txns
    from queen.log_timers_apply_v1(
        p_timer_ops, p_timer_queues, p_timer_keys, p_timer_partitions, p_timer_delays_us,
        p_timer_txns, p_timer_ids, p_timer_hashes, p_timer_blobs,
        p_now => null, p_retries => true, p_flows => p_timer_flows,
        p_creates_jobs => queen.job_partition_name_v1() = all (p_segments.partitions)) as timer;

    -- 2. Create the queues, and make later pushes to them look for waiting timers.
    perform queen.queues_take_delays_v1(p_segments.queues, p_segments.partitions);

    -- 3. New ids cannot repeat a message, so create the partitions and answer at once.
    if p_new_ids then
        perform queen.push_partitions_v1(
            p_segments.queues, p_segments.partitions, p_segments.counts, p_unlimited => false);
        postpones := false;
        for i in 1 .. cardinality(v_statuses) loop
            timer_status := v_statuses[i];
            txn := v_txns[i];
            return next;
        end loop;
        return;
    end if;

    -- 4. Look for the ids in the log. Return each probe's row, and collect those with duplicates.
    for v_row in
        select *
        from queen.log_push_multi_v1(p_segments, p_blobs, p_request_id, false, p_tell)
    loop
        if v_row.dup_index is not null then
            v_probes := v_probes || v_row;
        end if;
        return query
        select v_row.*, null::text as timer_status, null::bytea as txn, null::boolean as postpones;
    end loop;

    -- 5. Delete each timer that repeats a message of the log, unless it postpones that message.
    if v_probes is not null then
        select array_agg(repeated.message_id) filter (where repeated.postponers = '{}'),
               array_agg(repeated.message_id) filter (where repeated.postponers <> '{}')
        into v_logged, v_postponed
        from queen.push_repeats_settle_v1(
            p_segments.queues, p_segments.partitions, p_segments.hashes, v_probes) as repeated;
    end if;

    -- 6. Return a row for each timer.
    return query
    select (null::queen.push_result).*,
           case
               when timer.id in (select unnest(v_logged)) then 'logged'
               else timer.status
           end as timer_status,
           timer.txn,
           timer.id in (select unnest(v_postponed)) as postpones
    from unnest(p_timer_ids, v_statuses, v_txns) with ordinality as timer (id, status, txn, ord)
    order by timer.ord;
end
$$;
