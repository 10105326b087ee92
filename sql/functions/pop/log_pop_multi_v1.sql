-- log_pop_multi_v1: the claims of many pops, in one transaction.
--
-- Parameters: one element per claim, aligned
--             p_queues, p_partitions (NULL = any partition of the queue), p_groups
--             p_budgets        messages at most, over all its partitions; 0 = chosen here (autopilot)
--             p_max_partitions partitions at most; 0 = chosen here
--             p_lease_seconds  0 = the queue's leaseTime
--             p_workers        lease ids
--             p_auto_ack       commit at delivery
--             p_sub_modes ('all', 'new', 'existing'), p_sub_froms ('', 'now', a timestamp): a first
--                              contact's start
--             p_conflate  the policy that the pop asks for; NULL = none. A stored one decides.
--             p_hold_ms   how long the claim may be held for more to come (minPopWaitTime); 0 = not at all
--             p_widths    partitions at most, when the group conflates
--             p_most_bytes, p_cut_bytes  for all claims: see log_pop_serve_v1
--             p_chosen    as of log_pop_serve_v1, for a claim whose budget is a default instead of 0
--             p_one_job   the caller expects that job_pop_one_v2 can serve the claims
--             p_retry_widths  jobs at most, if they come back (batchRetries); NULL = one
--             p_job_turns  the ready board has given the claim to the job partition
--             p_must_exist  its queue is not created (pop_queues_v1)
--             p_one_in_order  its budget is for jobs, and ordered partitions give it one message in all
-- Returns:    per served segment one row. A claim's rows follow each other, by partition in claim order and base_offset; a claim
--             that got nothing one row with partition_id NULL and retry_after_ms: how long until something
--             may become claimable, 0 = now: the group or its cursor rows are being made, NULL = nothing pending. On every row: conflation: the policy that
--             applies; held: something is claimable, but the caller waits for more; auto_partitions and
--             auto_batch: what was chosen. conflated: see log_pop_serve_newest_v1; NULL = not conflating.
--             blocked: see log_pop_retry_v1. last_error: of a message that comes from its row in log_jobs, '' if none; otherwise NULL.
--             The empty row of a claim whose group has moved (pop_queues_v1) has the queue ''.
--             In the rows of a batch, retry_after_ms is 0 if more may follow it in its partition. In those of jobs, it is what
--             the next claim would be told, or 0 if that might get something.
-- Algorithm:  unknown queues are created and groups registered, both at first contact only and for all
--             claims before any cursor is locked. Claims that want the same (queue, partition, group),
--             a target, share one look for candidates. A handful of statements does it for all targets.
--             What only few claims need (a conflating group, autopilot, minPopWaitTime, a pause or limit) costs the
--             others a comparison. Job partitions come first, because their claims may wait (job_pop_v2).
-- Tables:     queues, consumer_groups_metadata, log_partitions, log_segments, log_consumers
-- Locks, in order: new queues rows (log_queue_create_v1), those of log_group_register_v1, job_pop_v2 and log_pop_autopilot_v1, then
--             log_consumers FOR UPDATE SKIP LOCKED, if that gave nothing that of pop_auto_ack_await_v1, and those of log_pop_admit_v1.
create or replace function queen.log_pop_multi_v1(p_queues text[], p_partitions text[], p_groups text[],
                                                  p_budgets int[], p_max_partitions int[],
                                                  p_lease_seconds int[], p_workers text[],
                                                  p_auto_ack boolean[], p_sub_modes text[],
                                                  p_sub_froms text[], p_conflate boolean[] default null,
                                                  p_hold_ms int[] default null,
                                                  p_widths int[] default null, p_most_bytes int default null,
                                                  p_cut_bytes int default null, p_chosen text[] default null,
                                                  p_one_job boolean default false, p_retry_widths int[] default null,
                                                  p_job_turns boolean[] default null, p_must_exist boolean[] default null,
                                                  p_one_in_order boolean[] default null)
returns setof queen.pop_result
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_pops queen.pop_requests := (p_budgets, p_max_partitions, p_lease_seconds, p_workers, p_auto_ack, p_hold_ms, p_most_bytes, p_cut_bytes,
                                  p_chosen, p_retry_widths);
    v_row queen.pop_result;
    v_ids uuid[];
    v_job_ids uuid[];               -- the job partitions of the queues
    v_jobs record;
    v_served int;                   -- so many claims by job_pop_one_v2
    v_registered boolean[];         -- NULL = a job partition has served the claim
    v_conflation boolean[];
    v_waits int[];                  -- minPopWaitTime of the queues
    v_holds int[];                  -- by claim: NULL = serve it, else hold it so long
    v_budgets int[] := p_budgets;
    v_max_partitions int[] := p_max_partitions;
    v_claim_targets int[];          -- by claim; NULL = its group is not registered
    v_target_ids uuid[];            -- by target
    v_target_partitions text[];
    v_target_groups text[];
    v_known_claims int[];
    v_known_ids uuid[];
    v_claims int[];
    v_partitions uuid[];
    v_caps int[];
    v_restricted int[];             -- the claims that a pause or limit applies to
    v_moved int[];
    v_limited boolean;              -- some of them have taken a partition
    v_newest_claims int[];
    v_newest_partitions uuid[];
begin
    if p_one_job then
        return query select * from queen.job_pop_one_v2(p_queues[1], p_groups[1], v_pops);
        get diagnostics v_served = row_count;
        if v_served >= cardinality(p_queues) then -- a single claim may have several rows
            return;
        end if;
    end if;
    select * into v_ids, v_waits, v_job_ids, v_restricted, v_moved from queen.pop_queues_v1(p_queues, p_groups, p_must_exist);
    select r.registered, r.conflation into v_registered, v_conflation
    from queen.log_group_register_v1(v_ids, p_groups, p_sub_modes, p_sub_froms, p_conflate, p_workers) as r;
    if v_served > 0 then
        v_registered[1 : v_served] := array_fill(null::boolean, array[v_served]);
        v_ids[1 : v_served] := array_fill(null::uuid, array[v_served]);
    end if;

    if array_remove(v_job_ids, null) <> '{}' then
        for v_jobs in
            select * from queen.pop_job_cursors_v1(v_job_ids, p_partitions, p_groups, v_registered, v_conflation, p_job_turns) as u
            order by u.id, u.name, u.named
        loop
            for v_row in
                select * from queen.job_pop_v2(v_jobs.id, v_jobs.partition, v_jobs.name, false, v_jobs.claims, v_pops, v_jobs.named)
            loop
                return next v_row;
                v_registered[v_row.claim] := null;
                v_ids[v_row.claim] := null;
            end loop;
        end loop;
        if array_remove(v_registered, null) = '{}' then
            return;
        end if;
    end if;

    if true = any (v_conflation) then
        select * into v_budgets, v_max_partitions from queen.pop_conflated_sizes_v1(v_conflation, p_budgets, p_max_partitions, p_widths);
    end if;
    if 0 = any (v_budgets) or 0 = any (v_max_partitions) then
        select * into v_budgets, v_max_partitions, v_known_claims, v_known_ids
        from queen.log_pop_autopilot_v1(v_ids, p_partitions, p_groups, v_budgets, v_max_partitions) as a;
        p_chosen := array(select case when u.budget = 0 then 'paced' when u.max_partitions = 0 then 'partitions' else u.chosen end
                          from unnest(p_budgets, p_max_partitions, p_chosen) with ordinality as u (budget, max_partitions, chosen, ord)
                          order by u.ord);
    end if;
    if p_one_in_order is not null then
        v_budgets := array(select case when u.one then 1 else u.budget end
                           from unnest(v_budgets, p_one_in_order) with ordinality as u (budget, one, ord) order by u.ord);
    end if;
    if 0 < any (v_waits) and 0 < any (p_hold_ms) then
        v_holds := queen.log_pop_hold_v1(v_ids, p_partitions, p_groups, v_budgets, v_waits,
                                         array(select case when c then 0 else h end
                                               from unnest(v_conflation, p_hold_ms) as u (c, h)));
    end if;

    select * into v_claim_targets, v_target_ids, v_target_partitions, v_target_groups
    from queen.pop_targets_v1(v_ids, p_partitions, p_groups, v_registered, v_holds);
    for v_try in 1 .. 2 loop
        select array_agg(t.claim), array_agg(t.partition_id) into v_claims, v_partitions
        from queen.log_pop_take_v1(array(select generate_series(1, cardinality(v_target_ids))), v_target_ids,
                                   v_target_partitions, v_target_groups, v_claim_targets, v_budgets,
                                   v_max_partitions, v_known_claims, v_known_ids) as t;
        exit when v_claims is not null or v_try = 2 or array_position(v_registered, null) is not null
            or false = all (p_auto_ack)
               and not queen.lease_is_of_auto_ack_v1(array_to_string(p_workers, ' '));
        exit when not queen.pop_auto_ack_await_v1(
            v_claim_targets, p_auto_ack, p_workers, v_target_ids, v_target_partitions,
            v_target_groups);
    end loop;
    if v_holds is not null and v_claims is not null then
        select * into v_holds, v_claims, v_partitions
        from queen.pop_hold_again_v1(v_ids, p_partitions, p_groups, v_budgets, v_waits, v_conflation, p_hold_ms, v_holds, v_claims, v_partitions);
    end if;
    v_limited := (v_claims && v_restricted) is true;
    if v_limited then
        select a.claims, a.partition_ids, a.caps into v_claims, v_partitions, v_caps
        from queen.log_pop_admit_v1(v_claims, v_partitions, p_partitions, p_groups, v_budgets) as a;
    end if;
    if true = any (v_conflation) then
        select * into v_claims, v_partitions, v_caps, v_newest_claims, v_newest_partitions
        from queen.pop_conflated_apart_v1(v_claims, v_partitions, v_caps, v_conflation);
    end if;

    v_pops.budgets := v_budgets;
    v_pops.chosen := p_chosen;
    return query
    with served as materialized (
        select * from queen.log_pop_deliver_v2(v_claims, v_partitions, v_caps, v_newest_claims, v_newest_partitions, p_groups, v_pops)
    ), empty as materialized (
        select u.ord::int as claim, u.target
        from unnest(v_claim_targets) with ordinality as u (target, ord)
        where v_registered[u.ord] is not null and not exists (select 1 from served s where s.claim = u.ord)
    ), waits as materialized (
        select t.target, r.ms, r.blocked
        from (select distinct e.target, e.claim = any (v_restricted) as restricted from empty e where e.target is not null) as t
        cross join lateral queen.log_pop_retry_v1(array[v_target_ids[t.target]], v_target_partitions[t.target],
                                                  v_target_groups[t.target], t.restricted) as r
    )
    select t.claim, t.queue, t.partition_id, t.partition, t.batch_end, t.lease_seconds, t.attempt,
           t.base_offset, t.start_idx, t.take, t.created_at, t.blob, t.ms,
           coalesce(v_conflation[t.claim], p_conflate[t.claim], false), t.conflated, v_holds[t.claim] is not null,
           case when p_max_partitions[t.claim] = 0 then v_max_partitions[t.claim] end,
           case when p_budgets[t.claim] = 0 then v_budgets[t.claim] end, t.blocked, t.last_error
    from (select s.claim, s.queue, s.partition_id, s.partition, s.batch_end, s.lease_seconds, s.attempt,
                 s.base_offset, s.start_idx, s.take, s.created_at, s.blob, case when s.more then 0 end as ms, s.conflated, s.rank,
                 false as blocked, s.last_error
          from served s
          union all
          select e.claim, case when e.claim = any (v_moved) then '' else p_queues[e.claim] end,
                 null, null, null, null, null, null, null, null, null, null,
                 case when v_holds[e.claim] is not null then v_holds[e.claim]
                      when e.target is null then 0 else w.ms end, null, 0, w.blocked is true, null
          from empty e
          left join waits w on w.target = e.target) as t
    where not v_limited -- a condition on no row is evaluated first, so the waits see the charge
       or (select queen.log_pop_charge_v1(array_agg(s.partition_id), array_agg(p_groups[s.claim]), array_agg(s.take)) from served s)
    order by t.claim, t.rank, t.base_offset;
end
$$;
