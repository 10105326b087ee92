-- job_pop_one_v2: job_pop_v2 for claims of one queue and group: one job for each claim, or several
-- for one claim.
--
-- Parameters: p_pops  without autoAck. Only a call's single claim may take more than one job, or
--                 leave its size to autopilot.
--                     It is served if nothing is to be chosen: it has its own size and no row is
--             due, or at most one job is new and no row is due that it would take in a batch.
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
    select q, g.id as group_id, p.last_offset, d.due, k as cursor
    into v_seen
    from queen.queues q
    cross join lateral queen.group_metadata_v1(q.id, p_group) as m
    cross join lateral queen.log_group_v1(q.id, p_group) as g
    cross join lateral queen.log_catalog_named_v1(q.id, queen.job_partition_name_v1()) as n
    cross join lateral queen.log_partition_v1(n.id) as p
    cross join lateral queen.log_cursor_v1(n.id, p_group) as c
    left join lateral (
        select true as due
        from queen.jobs_open_v1(g.id, n.id, c.jobs_floor, v_now)
        limit 1
    ) as d on true
    cross join lateral (
        select x.*
        from queen.log_consumers x
        where x.partition_id = n.id
          and x.consumer_group = p_group
          and (c.committed < p.last_offset or d.due)
          and c.epoch >= g.id
          and queen.job_partition_is_v1(n.id)
          and queen.claim_is_undelayed_v1(row(q.*), row(m.*))
          and not g.seeding
          and not queen.job_group_is_ordered_v1(p_group, g.keeps_state)
          and (p.last_offset <= c.committed + 1
               or not c_sized and (d.due and c_width > 1) is not true)
          and (d.due and p_pops.retry_widths[1] > 1) is not true
          and not exists (
              select
              from queen.log_listed_v1(q.id, g.id) as l
              where l.partition_id <> n.id
          )
        order by x.generation desc
        limit 1
        for update
    ) as k
    where q.name = p_queue and k.epoch = c.epoch and k.committed + 1 >= p.log_start;
    if not found then
        return;
    end if;
    v_queue := v_seen.q;
    v_cursor := v_seen.cursor;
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
        select false, false, false,
               case when v_cursor.committed < v_seen.last_offset then 0 else w.ms end
        into v_out.conflation, v_out.held, v_out.blocked, v_out.retry_after_ms
        from queen.job_wait_ms_v1(
            v_seen.group_id, v_cursor.partition_id, v_cursor.jobs_floor, v_now, 1) as w;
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

    v_first := v_cursor.committed + 1;
    v_last := least(
        v_cursor.committed + c_width * (cardinality(p_pops.workers) - v_served),
        v_seen.last_offset);
    return query
    with stored as materialized (
        select s.base_offset, s.created_at, s.blob, r.first, r.last,
               queen.log_answer_size_v1(
                   queen.log_segment_size_v1(s.blob),
                   least(c_width, r.last - r.first + 1)) as bytes,
               (
                   select substr(
                       t.hashes, 16 * (r.first - s.base_offset)::int + 1,
                       16 * (r.last - r.first + 1)::int)
                   from queen.log_txns t
                   where t.partition_id = s.partition_id and t.base_offset = s.base_offset
               ) as hashes
        from queen.log_segments s,
             lateral (
                 select greatest(s.base_offset, v_first) as first,
                        least(s.end_offset, v_last) as last
             ) as r
        where s.partition_id = v_cursor.partition_id
          and v_first <= v_last
          and s.end_offset >= v_first
          and s.base_offset <= v_last
          and s.base_offset >= (
              select h.base_offset
              from queen.log_segments h
              where h.partition_id = v_cursor.partition_id and h.base_offset <= v_first
              order by h.base_offset desc
              limit 1
          )
    ), moved as (
        update queen.log_consumers c
        set committed = c.committed + w.jobs,
            total_consumed = c.total_consumed + w.jobs,
            released_at = case when w.jobs > 0 then v_now else v_cursor.released_at end,
            passed_over = case when v_seen.due then v_cursor.passed_over end,
            jobs_floor = coalesce(
                (
                    select j.due_at
                    from queen.jobs_open_v1(
                        v_seen.group_id, v_cursor.partition_id, v_cursor.jobs_floor, v_now) as j
                    limit 1
                ),
                v_now),
            job_leases = case
                when c_sized and w.jobs > 0
                    then queen.job_leases_add_v1(v_cursor, v_seen.group_id, v_now)
                else c.job_leases
            end,
            last_change = w.change,
            generation = queen.cursor_generation_v1(row(c.*), w.change)
        from (
            select case
                       when sum((s.last - s.first + 1)::int) = v_last - v_first + 1
                           and case when c_width = 1 then max(s.bytes) else sum(s.bytes) end
                               <= p_pops.most_bytes
                           and not exists (
                               select
                               from queen.log_jobs j
                               where j.group_id = v_seen.group_id
                                 and j.partition_id = v_cursor.partition_id
                                 and j."offset" between v_first and v_last
                           )
                           then v_last - v_first + 1
                       else 0
                   end as jobs,
                   nextval('queen.log_cursor_changes') as change
            from stored s
        ) as w
        where c.partition_id = v_cursor.partition_id
          and c.consumer_group = p_group
          and c.generation = v_cursor.generation
        returning w.jobs
    ), dealt as materialized (
        select n.claim, o, s.base_offset, s.created_at,
               case when o = s.first then s.blob end as blob,
               case when c_width = 1 then o when o = s.first then s.last end as run_end,
               substr(s.hashes, 16 * (o - s.first)::int + 1, 16) as hash,
               queen.lease_seconds_v1(v_queue, p_pops.lease_seconds[n.claim]) as seconds
        from stored s,
             generate_series(s.first, s.last) as o,
             lateral (select v_served + (o - v_first)::int / c_width + 1 as claim) as n
        where (select m.jobs > 0 from moved m)
    ), leased as (
        insert into queen.log_jobs (
            group_id, partition_id, "offset", due_at, leased_at, attempts, alone, worker_id, hash,
            created_at)
        select v_seen.group_id, v_cursor.partition_id, d.o,
               queen.job_lease_end_at_v1(v_now, d.seconds, c_sized),
               v_now, 1,
               c_width = 1 or v_first = v_last,
               p_pops.workers[d.claim], d.hash, d.created_at
        from dealt d
    )
    select d.claim, p_queue,
           queen.job_id_v1(v_cursor.partition_id, d.o),
           'Default', d.run_end, d.seconds, 1, d.base_offset, (d.o - d.base_offset)::int,
           (d.run_end - d.o + 1)::int, d.created_at, d.blob,
           (
               select case when v_last < v_seen.last_offset then 0 else w.ms end
               from queen.job_wait_ms_v1(
                   v_seen.group_id, v_cursor.partition_id, v_cursor.jobs_floor, v_now, 0) as w
           ),
           false, null::int, false, null::int, null::int, false, null::text
    from dealt d
    where d.run_end is not null;
    if v_ids is not null then
        if found then
            for n in 0 .. v_last - v_first loop
                v_ids := v_ids || queen.job_id_v1(v_cursor.partition_id, v_first + n);
            end loop;
        end if;
        perform queen.group_charge_v1(v_queue, v_admitted.usage, v_ids, cardinality(v_ids));
    end if;
exception when lock_not_available then
    if v_served > 0
    then -- their rows are returned already
        raise;
    end if;
end
$$;
