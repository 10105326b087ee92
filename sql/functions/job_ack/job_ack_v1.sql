-- job_ack_v1: the authoritative ack of rows: each item names one, and affects no other.
--
-- Parameters: p_partition_id, p_group  the cursor; p_worker  the lease id; '' = none
--             p_offsets, p_hashes, p_statuses, p_errors, p_delays_ms, p_results, p_unstarted
--                 aligned; the last four may be NULL
--             p_unstarted  true only beside retry: the delivery counts as no attempt
-- Returns:    a row for each item. outcome: of job_outcome_v1, or for a message without a row:
--             noop (it is completed again, or by job_late_success_v1), dead (it has a dead letter),
--             stale (any other nack), unknown (there is no such cursor).
--             queue: its name, if waiting polls should look again
-- Algorithm:  of several items for one row, dlq wins over failed, that over retry, and that over
--             completed.
-- Tables:     log_jobs (update, delete), log_failures, count_changes, job_attempts (insert),
--             log_dlq, queues, log_groups (read), those of job_cursor_settle_v1, job_late_ack_v1,
--             job_late_success_v1, job_letters_acked_v1, jobs_front_v1, job_attempt_entry_v1 and
--             job_attempts_trim_v1
-- Locks, in order: the cursor FOR UPDATE, unless only delivered jobs are completed; log_jobs FOR
--             UPDATE ascending by offset; those of job_renew_acked_v1
create or replace function queen.job_ack_v1(
    p_partition_id uuid,
    p_group text,
    p_worker text,
    p_offsets bigint[],
    p_hashes bytea[],
    p_statuses text[],
    p_errors text[],
    p_delays_ms bigint[],
    p_results bytea[] default null,
    p_unstarted boolean[] default null
)
returns table (ordinal int, outcome text, queue text)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_count constant int := cardinality(p_offsets);
    c_settles constant boolean :=
        'completed' <> any (p_statuses) or not queen.job_cursor_is_v1(p_partition_id, p_group);
    v_queue queen.queues;
    v_group_id bigint;
    v_cursor queen.log_consumers;
    v_now timestamptz;
    v_front timestamptz; -- of jobs_front_v1; NULL = no item is unstarted
    v_outcomes text[];
    v_renews text[];
    v_listed bigint[];
    v_trimmed bigint[];
    v_waited boolean; -- it completes a row that has no lease
begin
    -- 1. Try the short way if the ack only completes jobs under a lease, without results.
    if not c_settles and p_worker <> '' and array_remove(coalesce(p_results, '{}'), null) = '{}'
    then
        select completed.queue
        into queue
        from queen.job_complete_v1(
            array_fill(1, array[c_count]),
            array_fill(p_partition_id, array[c_count]),
            array_fill(p_group, array[c_count]), array_fill(p_worker, array[c_count]),
            array_fill(coalesce(queen.scope_v1(), ''), array[c_count]),
            p_offsets, p_hashes) as completed;
        if found then
            outcome := 'completed';
            for nth in 1 .. c_count loop
                ordinal := nth;
                return next;
            end loop;
            return;
        end if;
    end if;

    -- 2. Read the queue and the cursor. Lock the cursor if it must be settled afterwards.
    select *
    into v_queue
    from queen.log_queue_of_v1(p_partition_id) as owner
    where queen.scope_has_v1(owner.name);
    v_group_id := queen.log_group_id_v1(v_queue.id, p_group);
    if c_settles and v_group_id is not null then
        select *
        into v_cursor
        from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
    else
        select * into v_cursor from queen.log_cursor_v1(p_partition_id, p_group);
    end if;
    if (v_cursor.epoch >= v_group_id) is not true then
        return query
        select nth as ordinal, 'unknown' as outcome, null as queue
        from generate_series(1, c_count) as nth;
        return;
    end if;
    perform queen.await_standby_v1();

    -- 3. Without a lease id, an ack may name jobs that were never delivered. Make their rows.
    if p_worker = ''
        and v_cursor.committed < any (p_offsets)
        and queen.job_cursor_is_v1(p_partition_id, p_group)
    then
        select *
        into v_cursor
        from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
        v_cursor := queen.job_nack_open_v1(
            v_queue, v_cursor, v_group_id, p_offsets, p_hashes, p_statuses, p_delays_ms);
        v_listed := queen.job_ack_listed_v1(v_cursor, v_group_id, p_offsets, p_hashes, p_statuses);
    end if;

    -- 4. Lock the rows in ascending order.
    perform
    from (select distinct off from unnest(p_offsets) as off order by off) as item
    cross join lateral (
        select
        from queen.log_jobs
        where log_jobs.group_id = v_group_id
          and log_jobs.partition_id = p_partition_id
          and log_jobs."offset" = item.off
        limit 1
        for update
    ) as locked;
    v_now := clock_timestamp();
    if true = any (p_unstarted) then
        v_front := queen.jobs_front_v1(v_cursor, v_group_id, v_now);
    end if;

    -- 5. Decide the outcome of each item.
    with items as materialized (
        select item.*,
               item.gives_back and (stored.job).leased_at is not null as unstarted,
               stored.job, stored.place, (stored.job).worker_id,
               queen.job_renews_v1(stored.job, v_now) as renews,
               case
                   when (stored.job).due_at is not null and (stored.job).reason is null
                       then queen.job_outcome_v1(
                           v_queue, p_group, stored.job, p_worker, item.hash, item.status, v_now)
                   when item.off = any (v_listed)
                       then case
                           when item.status = 'completed' then item.status
                           when item.status = 'dlq' then 'dying'
                           when item.status = 'retry' and item.delay_ms is null
                               then 'ignored' -- it is ready already
                           else 'unresolved'
                       end
                   when (item.off <= v_cursor.committed) is not true and (stored.job).reason is null
                       then case
                           when p_worker = '' or item.off is null then 'unresolved'
                           else 'invalid'
                       end
                   when item.status = 'completed' then 'noop'
                   when item.status <> 'retry'
                       and queen.job_is_dead_v1(p_partition_id, p_group, item.off)
                       then 'dead'
                   else 'stale'
               end as outcome
        from unnest(p_offsets, p_hashes, p_statuses, p_errors, p_delays_ms, p_results, p_unstarted)
            with ordinality as item (off, hash, status, error, delay_ms, result, gives_back, ord)
        left join lateral (
            select log_jobs as job, log_jobs.ctid as place
            from queen.log_jobs
            where log_jobs.group_id = v_group_id
              and log_jobs.partition_id = p_partition_id
              and log_jobs."offset" = item.off
            limit 1
        ) as stored on true
    ),
    -- 6. Of several items that act on one row, choose the one that wins.
    decided as materialized (
        select item.*,
               first_value(item.outcome) over same_row as final,
               row_number() over same_row = 1 and item.acts as wins
        from (
            select *, items.outcome in ('completed', 'dropped', 'postponed', 'dying') as acts
            from items
        ) as item
        window same_row as (
            partition by item.off, item.acts
            order by array_position('{dlq,failed,retry,completed}', item.status), item.ord)
    ),
    -- 7. Delete the completed rows, and update the postponed and dropped ones.
    removed as (
        delete from queen.log_jobs
        using decided
        where log_jobs.ctid = decided.place
          and decided.wins
          and decided.outcome = 'completed'
          and log_jobs.reason is null
    ), nacked as (
        update queen.log_jobs
        set due_at = case
                when decided.outcome = 'dropped' then 'infinity'
                when decided.unstarted
                    and coalesce(decided.delay_ms, 0) = 0
                    and queen.job_is_first_delivery_v1(decided.job)
                    then v_front
                else v_now
                        + queen.retry_pause_v1(
                            v_queue, p_group, decided.status, log_jobs.failures,
                            decided.delay_ms * interval '1 millisecond', p_is_row => true)
            end,
            reason = nullif(decided.outcome, 'postponed'),
            leased_at = null,
            attempts = log_jobs.attempts - (decided.unstarted is true)::int,
            ended_at = case when decided.unstarted then log_jobs.ended_at else v_now end,
            failures = log_jobs.failures + (decided.status = 'failed')::int,
            last_error = coalesce(decided.error, log_jobs.last_error),
            renews = null
        from decided
        where log_jobs.ctid = decided.place
          and decided.wins
          and decided.outcome in ('postponed', 'dropped')
    ),
    -- 8. Count the outcomes, and record the attempts. A dying row counts when it is filed.
    changes as (
        insert into queen.count_changes (group_id, messages, failed)
        select v_group_id, count(*) filter (where decided.status = 'completed'),
               count(*) filter (where decided.status = 'failed')
        from decided
        where decided.wins and decided.outcome <> 'dying' and decided.status <> 'retry'
        having count(*) > 0
    ), counted as (
        insert into queen.log_failures
        select p_partition_id
        from decided
        where decided.wins and decided.outcome = 'dropped'
    ), recorded as (
        insert into queen.job_attempts (
            group_id, "offset", started_at, ended_at, attempts, failures, hash, outcome, error,
            payload, created_at, copied_at)
        select entry.*
        from decided,
             queen.job_attempt_entry_v1(
                 v_queue, decided.job,
                 replace(decided.status, 'retry', 'postponed'),
                 case when decided.status <> 'completed' then decided.error end,
                 decided.result, decided.hash, v_now) as entry
        where decided.wins and decided.outcome <> 'dying' and decided.unstarted is not true
        returning "offset", attempts
    )
    select array_agg(
               case when decided.acts then decided.final else decided.outcome end
               order by decided.ord),
           array_agg(distinct decided.worker_id collate "default")
               filter (where decided.wins and decided.renews),
           (
               select array_agg(recorded."offset")
               from recorded
               where queen.job_attempts_trim_due_v1(recorded.attempts)
           ),
           bool_or(decided.wins and (decided.job).leased_at is null)
    into v_outcomes, v_renews, v_trimmed, v_waited
    from decided;

    -- 9. Follow up on the outcomes: tallies, history, late acks and rewound dead letters.
    if v_waited then
        perform queen.retry_tallies_void_v1(v_group_id);
    end if;
    if v_trimmed is not null then
        perform queen.job_attempts_trim_v1(v_group_id, p_partition_id, v_trimmed);
    end if;
    if 'invalid' = any (v_outcomes) then
        perform queen.job_late_ack_v1(
            v_group_id, p_partition_id,
            array(
                select p_offsets[nth] from unnest(array_positions(v_outcomes, 'invalid')) as nth
            ));
    end if;
    if v_outcomes && '{completed,dropped}' and queen.job_letters_are_rewound_v1() then
        perform queen.job_letters_acked_v1(
            array_fill(p_partition_id, array[c_count]),
            array_fill(p_group, array[c_count]), p_offsets);
    end if;
    if 'noop' = any (v_outcomes) and queen.job_cursor_is_v1(p_partition_id, p_group) then
        perform queen.job_late_success_v1(
            v_queue, v_group_id, p_partition_id, p_group, p_worker, p_offsets[nth], p_hashes[nth],
            p_results[nth])
        from unnest(array_positions(v_outcomes, 'noop')) as nth
        where p_offsets[nth] <= v_cursor.committed;
    end if;

    -- 10. Renew the leases that are due, settle the cursor, and answer each item.
    if v_renews is not null then
        perform queen.job_renew_acked_v1(v_renews);
    end if;
    if c_settles then
        perform queen.job_cursor_settle_v1(
            p_partition_id, p_group, v_group_id, coalesce(v_front, v_now), p_offsets[1],
            p_acked => 'completed' = any (v_outcomes));
    end if;
    return query
    select item.ord::int, item.outcome,
           case
               when c_settles or (queen.options_in_force_v1(v_queue, p_group)).max_concurrency > 0
                   then v_queue.name
           end
    from unnest(v_outcomes) with ordinality as item (outcome, ord);
end
$$;
