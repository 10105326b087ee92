-- job_pop_one_v2: job_pop_v2 for claims of one queue and group: one job for each claim, or several
-- for one claim.
--
-- Parameters: p_pops  without autoAck. Only a call's single claim may take more than one job, or
--                 leave its size to autopilot. It is served if nothing is to be chosen: it has its
--                 own size and no row is due, or at most one job is new and no row is due that it
--                 would take in a batch.
-- Returns:    as log_pop_multi_v1, the rows of the first claims. The caller serves the others. It
--             reports no sizes.
--             Neighbours mostly share a segment, so blob is NULL if it is that of the row before.
-- Algorithm:  an undelayed group (claim_is_undelayed_v1) that reads no other partition needs no
--             turns or widths, so two short statements serve it, if its limits have room for all
--             claims.
--             New jobs are dealt only if each is stored, small enough and without a row.
-- Tables:     queues, consumer_groups_metadata, log_groups, log_catalog, log_work, log_partitions,
--             log_segments, log_txns (read), log_consumers (update), log_jobs (insert), those of
--             job_redeliver_v2
-- Locks, in order: the cursor FOR UPDATE, waiting at most 0.2 s; those of group_admit_v1 and
--             job_redeliver_v2
create or replace function queen.job_pop_one_v2(
    p_queue text, p_group text, p_pops queen.pop_requests
)
returns setof queen.pop_result
language plpgsql
set lock_timeout = '200ms' set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_sized constant boolean :=
        (p_pops.budgets[1] = 0
         or p_pops.max_partitions[1] = 0
         or p_pops.chosen[1] is not null) is true;
    c_width constant int := case
        when c_sized then 1
        else least(p_pops.budgets[1], p_pops.max_partitions[1], 1000)
    end;
    v_now timestamptz := clock_timestamp();
    v_queue queen.queues;
    v_cursor queen.log_consumers;
    v_seen record;
    v_out queen.pop_result;
    v_served int := 0;
    v_first bigint; -- the new jobs
    v_last bigint;
    v_admitted record;
    v_ids uuid[]; -- of the jobs that count for a limit; NULL = there is none
    v_take_turns boolean := true; -- as in job_claim_v2
begin
    -- 1. Lock the cursor, if it has something to claim and the call qualifies for this shortcut.
    select queue, log_group.id as group_id, job_partition.last_offset, due_row.due, locked as cursor
    into v_seen
    from queen.queues queue
    cross join lateral queen.group_metadata_v1(queue.id, p_group) as subscription
    cross join lateral queen.log_group_v1(queue.id, p_group) as log_group
    cross join lateral queen.log_catalog_named_v1(
        queue.id, queen.job_partition_name_v1()) as catalog
    cross join lateral queen.log_partition_v1(catalog.id) as job_partition
    cross join lateral queen.log_cursor_v1(catalog.id, p_group) as consumer
    left join lateral (
        select true as due
        from queen.jobs_open_v1(log_group.id, catalog.id, consumer.jobs_floor, v_now)
        limit 1
    ) as due_row on true
    cross join lateral (
        select candidate.*
        from queen.log_consumers candidate
        where candidate.partition_id = catalog.id
          and candidate.consumer_group = p_group
          and (consumer.committed < job_partition.last_offset or due_row.due)
          and consumer.epoch >= log_group.id
          and queen.job_partition_is_v1(catalog.id)
          and queen.claim_is_undelayed_v1(row(queue.*), row(subscription.*))
          and not log_group.seeding
          and not queen.job_group_is_ordered_v1(p_group, log_group.keeps_state)
          and (job_partition.last_offset <= consumer.committed + 1
               or not c_sized and (due_row.due and c_width > 1) is not true)
          and (due_row.due and p_pops.retry_widths[1] > 1) is not true
          and not exists (
              select
              from queen.log_listed_v1(queue.id, log_group.id) as listed
              where listed.partition_id <> catalog.id
          )
        order by candidate.generation desc
        limit 1
        for update
    ) as locked
    where queue.name = p_queue
      and locked.epoch = consumer.epoch
      and locked.committed + 1 >= job_partition.log_start;
    if not found then
        return;
    end if;
    v_queue := v_seen.queue;
    v_cursor := v_seen.cursor;

    -- 2. Serve nothing unless the group's limits have room for all claims.
    if queen.claim_is_restricted_v1(v_queue, p_group) then
        v_admitted := queen.group_admit_v1(v_queue, p_group);
        if least(v_admitted.places, v_admitted.messages)
                < greatest(
                    cardinality(p_pops.workers),
                    least(c_width, v_seen.last_offset - v_cursor.committed))
        then
            return;
        end if;
        v_ids := '{}';
    end if;
    v_now := clock_timestamp();

    -- 3. Serve due rows first, unless it is the turn of new jobs.
    if v_seen.due and v_cursor.committed < v_seen.last_offset then
        v_take_turns := queen.jobs_unstarted_at_v1(v_cursor, v_seen.group_id, v_now) is null;
    end if;
    if v_take_turns
        and v_seen.due
        and v_cursor.committed < v_seen.last_offset
        and queen.cursor_owes_turn_v1(v_cursor)
    then
        if v_cursor.committed + cardinality(p_pops.workers) > v_seen.last_offset then
            return; -- new jobs and due rows share the claims
        end if;
    elsif v_seen.due then
        p_pops.retry_widths := null;
        v_out.queue := p_queue;
        v_out.partition := 'Default';
        select false as conflation,
               false as held,
               false as blocked,
               case when v_cursor.committed < v_seen.last_offset then 0 else next_due.ms end
        into v_out.conflation, v_out.held, v_out.blocked, v_out.retry_after_ms
        from queen.job_wait_ms_v1(
            v_seen.group_id, v_cursor.partition_id, v_cursor.jobs_floor, v_now,
            p_skip => 1) as next_due;
        for v_out.claim, v_out.batch_end, v_out.lease_seconds, v_out.attempt, v_out.base_offset,
            v_out.take, v_out.created_at, v_out.blob, v_out.last_error in
            select *
            from queen.job_redeliver_v2(
                v_queue, v_cursor, v_seen.group_id, v_now,
                array(select generate_subscripts(p_pops.workers, 1)),
                p_pops)
        loop
            v_out.partition_id := queen.job_id_v1(v_cursor.partition_id, v_out.batch_end);
            v_out.start_idx := v_out.batch_end - v_out.base_offset;
            return next v_out;
            v_served := v_served + 1;
            if v_ids is not null and v_out.take > 0 then
                v_ids := v_ids || v_out.partition_id;
            end if;
            if v_out.take >= 0 then
                v_cursor.released_at := v_now;
            end if;
            if v_out.take >= 0 and v_take_turns then
                v_cursor.passed_over := case
                    when v_cursor.committed < v_seen.last_offset
                        then queen.cursor_passed_over_v1(v_cursor.passed_over, v_cursor.committed)
                end;
            end if;
        end loop;
    end if;

    -- 4. Deal new jobs to the remaining claims.
    v_first := v_cursor.committed + 1;
    v_last := least(
        v_cursor.committed + c_width * (cardinality(p_pops.workers) - v_served),
        v_seen.last_offset);
    return query
    -- 4a. Read their segments and hashes.
    with stored as materialized (
        select segment.base_offset, segment.created_at, segment.blob, span.first, span.last,
               queen.log_answer_size_v1(
                   queen.log_segment_size_v1(segment.blob),
                   least(c_width, span.last - span.first + 1)) as bytes,
               (
                   select substr(
                       txns.hashes,
                       16 * (span.first - segment.base_offset)::int + 1,
                       16 * (span.last - span.first + 1)::int)
                   from queen.log_txns txns
                   where txns.partition_id = segment.partition_id
                     and txns.base_offset = segment.base_offset
               ) as hashes
        from queen.log_segments segment,
             lateral (
                 select greatest(segment.base_offset, v_first) as first,
                        least(segment.end_offset, v_last) as last
             ) as span
        where segment.partition_id = v_cursor.partition_id
          and v_first <= v_last
          and segment.end_offset >= v_first
          and segment.base_offset <= v_last
          and segment.base_offset >= (
              select head.base_offset
              from queen.log_segments head
              where head.partition_id = v_cursor.partition_id and head.base_offset <= v_first
              order by head.base_offset desc
              limit 1
          )
    ),
    -- 4b. Write the cursor. It passes the new jobs only if all are stored, fit and have no row.
    moved as (
        update queen.log_consumers consumer
        set committed = consumer.committed + advance.jobs,
            total_consumed = consumer.total_consumed + advance.jobs,
            released_at = case when advance.jobs > 0 then v_now else v_cursor.released_at end,
            passed_over = case when v_seen.due then v_cursor.passed_over end,
            jobs_floor = coalesce(
                (
                    select job.due_at
                    from queen.jobs_open_v1(
                        v_seen.group_id, v_cursor.partition_id, v_cursor.jobs_floor, v_now) as job
                    limit 1
                ),
                v_now),
            job_leases = case
                when c_sized and advance.jobs > 0
                    then queen.job_leases_add_v1(v_cursor, v_seen.group_id, v_now)
                else consumer.job_leases
            end,
            last_change = advance.change,
            generation = queen.cursor_generation_v1(row(consumer.*), advance.change)
        from (
            select case
                       when sum((stored.last - stored.first + 1)::int) = v_last - v_first + 1
                           and case
                               when c_width = 1 then max(stored.bytes)
                               else sum(stored.bytes)
                           end <= p_pops.most_bytes
                           and not exists (
                               select
                               from queen.log_jobs job
                               where job.group_id = v_seen.group_id
                                 and job.partition_id = v_cursor.partition_id
                                 and job."offset" between v_first and v_last
                           )
                           then v_last - v_first + 1
                       else 0
                   end as jobs,
                   nextval('queen.log_cursor_changes') as change
            from stored
        ) as advance
        where consumer.partition_id = v_cursor.partition_id
          and consumer.consumer_group = p_group
          and consumer.generation = v_cursor.generation
        returning advance.jobs
    ),
    -- 4c. If it has passed them, assign each job to a claim.
    dealt as materialized (
        select taker.claim, job_offset, stored.base_offset, stored.created_at,
               case when job_offset = stored.first then stored.blob end as blob,
               case
                   when c_width = 1 then job_offset
                   when job_offset = stored.first then stored.last
               end as run_end,
               substr(stored.hashes, 16 * (job_offset - stored.first)::int + 1, 16) as hash,
               queen.lease_seconds_v1(
                   v_queue, p_group, p_pops.lease_seconds[taker.claim]) as seconds
        from stored,
             generate_series(stored.first, stored.last) as job_offset,
             lateral (select v_served + (job_offset - v_first)::int / c_width + 1 as claim) as taker
        where (select moved.jobs > 0 from moved)
    ),
    -- 4d. Insert a leased row for each job.
    leased as (
        insert into queen.log_jobs (
            group_id, partition_id, "offset", due_at, leased_at, attempts, alone, worker_id, hash,
            created_at)
        select v_seen.group_id, v_cursor.partition_id, dealt.job_offset,
               queen.job_lease_end_at_v1(v_now, dealt.seconds, c_sized),
               v_now, 1,
               c_width = 1 or v_first = v_last,
               p_pops.workers[dealt.claim], dealt.hash, dealt.created_at
        from dealt
    )
    -- 4e. Return a row for each run of consecutive jobs.
    select dealt.claim, p_queue,
           queen.job_id_v1(v_cursor.partition_id, dealt.job_offset),
           'Default' as partition,
           dealt.run_end, dealt.seconds,
           1 as attempt,
           dealt.base_offset,
           (dealt.job_offset - dealt.base_offset)::int as start_idx,
           (dealt.run_end - dealt.job_offset + 1)::int as take,
           dealt.created_at, dealt.blob,
           (
               select case when v_last < v_seen.last_offset then 0 else next_due.ms end
               from queen.job_wait_ms_v1(
                   v_seen.group_id, v_cursor.partition_id, v_cursor.jobs_floor, v_now,
                   p_skip => 0) as next_due
           ) as retry_after_ms,
           false as conflation,
           null::int as conflated,
           false as held,
           null::int as auto_partitions,
           null::int as auto_batch,
           false as blocked,
           null::text as last_error
    from dealt
    where dealt.run_end is not null;

    -- 5. Charge the jobs to the group's limits.
    if v_ids is not null then
        if found then
            for i in 0 .. v_last - v_first loop
                v_ids := v_ids || queen.job_id_v1(v_cursor.partition_id, v_first + i);
            end loop;
        end if;
        perform queen.group_charge_v1(v_queue, v_admitted.usage, v_ids, cardinality(v_ids));
    end if;
exception when lock_not_available then
    if v_served > 0 then
        -- their rows are returned already
        raise;
    end if;
end
$$;
