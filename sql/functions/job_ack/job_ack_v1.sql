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
-- Tables:     log_jobs (update, delete), log_failures, job_attempts (insert), log_dlq, queues,
--             log_groups (read), those of job_cursor_settle_v1, job_late_ack_v1,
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
    if not c_settles and p_worker <> '' and array_remove(coalesce(p_results, '{}'), null) = '{}'
    then
        select c.queue
        into queue
        from queen.job_complete_v1(
            array_fill(1, array[c_count]),
            array_fill(p_partition_id, array[c_count]),
            array_fill(p_group, array[c_count]), array_fill(p_worker, array[c_count]),
            array_fill(coalesce(queen.scope_v1(), ''), array[c_count]),
            p_offsets, p_hashes) as c;
        if found then
            outcome := 'completed';
            for n in 1 .. c_count loop
                ordinal := n;
                return next;
            end loop;
            return;
        end if;
    end if;

    select *
    into v_queue
    from queen.log_queue_of_v1(p_partition_id) as q
    where queen.scope_has_v1(q.name);
    v_group_id := queen.log_group_id_v1(v_queue.id, p_group);
    if c_settles and v_group_id is not null then
        select *
        into v_cursor
        from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group]);
    else
        select * into v_cursor from queen.log_cursor_v1(p_partition_id, p_group);
    end if;
    if (v_cursor.epoch >= v_group_id) is not true then
        return query select n, 'unknown', null from generate_series(1, c_count) as n;
        return;
    end if;
    perform queen.await_standby_v1();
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
    perform
    from (select distinct o from unnest(p_offsets) as o order by o) as u
    cross join lateral (
        select
        from queen.log_jobs x
        where x.group_id = v_group_id and x.partition_id = p_partition_id and x."offset" = u.o
        limit 1
        for update
    ) as j;
    v_now := clock_timestamp();
    if true = any (p_unstarted) then
        v_front := queen.jobs_front_v1(v_cursor, v_group_id, v_now);
    end if;

    with items as materialized (
        select u.*,
               u.gives_back and (j.job).leased_at is not null as unstarted,
               j.job, j.place, (j.job).worker_id,
               queen.job_renews_v1(j.job, v_now) as renews,
               case
                   when (j.job).due_at is not null and (j.job).reason is null
                       then queen.job_outcome_v1(v_queue, j.job, p_worker, u.hash, u.status, v_now)
                   when u.off = any (v_listed)
                       then case
                           when u.status = 'completed' then u.status
                           when u.status = 'dlq' then 'dying'
                           when u.status = 'retry' and u.delay_ms is null
                               then 'ignored' -- it is ready already
                           else 'unresolved'
                       end
                   when (u.off <= v_cursor.committed) is not true and (j.job).reason is null
                       then case
                           when p_worker = '' or u.off is null then 'unresolved'
                           else 'invalid'
                       end
                   when u.status = 'completed' then 'noop'
                   when u.status <> 'retry' and queen.job_is_dead_v1(p_partition_id, p_group, u.off)
                       then 'dead'
                   else 'stale'
               end as outcome
        from unnest(p_offsets, p_hashes, p_statuses, p_errors, p_delays_ms, p_results, p_unstarted)
            with ordinality as u (off, hash, status, error, delay_ms, result, gives_back, ord)
        left join lateral (
            select x as job, x.ctid as place
            from queen.log_jobs x
            where x.group_id = v_group_id and x.partition_id = p_partition_id and x."offset" = u.off
            limit 1
        ) as j on true
    ), decided as materialized (
        select i.*,
               first_value(i.outcome) over w as final,
               row_number() over w = 1 and i.acts as wins
        from (
            select *, x.outcome in ('completed', 'dropped', 'postponed', 'dying') as acts
            from items x
        ) as i
        window w as (
            partition by i.off, i.acts
            order by array_position('{dlq,failed,retry,completed}', i.status), i.ord)
    ), removed as (
        delete from queen.log_jobs j
        using decided d
        where j.ctid = d.place and d.wins and d.outcome = 'completed' and j.reason is null
    ), nacked as (
        update queen.log_jobs j
        set due_at = case
                when d.outcome = 'dropped' then 'infinity'
                when d.unstarted
                    and coalesce(d.delay_ms, 0) = 0
                    and queen.job_is_first_delivery_v1(d.job)
                    then v_front
                else v_now + queen.job_pause_v1(v_queue, d.status, j.failures, d.delay_ms)
            end,
            reason = nullif(d.outcome, 'postponed'),
            leased_at = null,
            attempts = j.attempts - (d.unstarted is true)::int,
            ended_at = case when d.unstarted then j.ended_at else v_now end,
            failures = j.failures + (d.status = 'failed')::int,
            last_error = coalesce(d.error, j.last_error),
            renews = null
        from decided d
        where j.ctid = d.place and d.wins and d.outcome in ('postponed', 'dropped')
    ), counted as (
        insert into queen.log_failures
        select p_partition_id
        from decided d
        where d.wins and d.outcome = 'dropped'
    ), recorded as (
        insert into queen.job_attempts (
            group_id, "offset", started_at, ended_at, attempts, failures, hash, outcome, error,
            payload, created_at, copied_at)
        select e.*
        from decided d,
             queen.job_attempt_entry_v1(
                 v_queue, d.job, replace(d.status, 'retry', 'postponed'),
                 case when d.status <> 'completed' then d.error end,
                 d.result, d.hash, v_now) as e
        where d.wins and d.outcome <> 'dying' and d.unstarted is not true
        returning "offset", attempts
    )
    select array_agg(case when d.acts then d.final else d.outcome end order by d.ord),
           array_agg(distinct d.worker_id collate "default") filter (where d.wins and d.renews),
           (
               select array_agg(r."offset")
               from recorded r
               where queen.job_attempts_trim_due_v1(r.attempts)
           ),
           bool_or(d.wins and (d.job).leased_at is null)
    into v_outcomes, v_renews, v_trimmed, v_waited
    from decided d;
    if v_waited then
        perform queen.retry_tallies_void_v1(v_group_id);
    end if;
    if v_trimmed is not null then
        perform queen.job_attempts_trim_v1(v_group_id, p_partition_id, v_trimmed);
    end if;
    if 'invalid' = any (v_outcomes) then
        perform queen.job_late_ack_v1(
            v_group_id, p_partition_id,
            array(select p_offsets[n] from unnest(array_positions(v_outcomes, 'invalid')) as n));
    end if;
    if v_outcomes && '{completed,dropped}' and queen.job_letters_are_rewound_v1() then
        perform queen.job_letters_acked_v1(
            array_fill(p_partition_id, array[c_count]),
            array_fill(p_group, array[c_count]), p_offsets);
    end if;
    if 'noop' = any (v_outcomes) and queen.job_cursor_is_v1(p_partition_id, p_group) then
        perform queen.job_late_success_v1(
            v_queue, v_group_id, p_partition_id, p_group, p_worker, p_offsets[n], p_hashes[n],
            p_results[n])
        from unnest(array_positions(v_outcomes, 'noop')) as n
        where p_offsets[n] <= v_cursor.committed;
    end if;
    if v_renews is not null then
        perform queen.job_renew_acked_v1(v_renews);
    end if;
    if c_settles then
        perform queen.job_cursor_settle_v1(
            p_partition_id, p_group, v_group_id, coalesce(v_front, v_now), p_offsets[1]);
    end if;
    return query
    select o.ord::int, o.outcome,
           case when c_settles or v_queue.max_concurrency > 0 then v_queue.name end
    from unnest(v_outcomes) with ordinality as o (outcome, ord);
end
$$;
