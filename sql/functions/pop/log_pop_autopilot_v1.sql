-- log_pop_autopilot_v1: chooses what autopilot claims leave open, from what is ready and how the
-- group consumes.
--
-- Parameters: one element per claim, aligned; as log_pop_multi_v1. A budget or a number of
--             partitions of 0 is to be chosen.
-- Returns:    the same two arrays without zeros
--             known_claims, known_ids  aligned: the oldest ready partitions, each with a claim that
--                 wants it. They save log_pop_take_v1 from reading the list again, unless cursors
--                 are missing or to be shelved.
-- Algorithm:  the cursors in the group's work list show its leases on every host. The partitions
--             are the lowest of:
--             - the claim's share: the ready partitions, divided by the consumers. Those are the
--               live leases and these claims, or the leases that overlapped the last one, because a
--               consumer holds none between ack and pop.
--             - twice as many as the lease that ended last has finished, and no more than
--               batch_seconds_v1 of work at its pace. Idle time since then counts as work.
--             Only leases that were taken while the oldest ready partition already waited count. So
--             whenever the group has caught up, which is when polls wait, it starts again with one
--             partition.
--             Budget: what is ready on so many, at least 100, and at most paced_batch_v1 of the
--             group's last lease. log_pop_serve_v1 may deliver less (lease_sizing_v1).
-- Tables:     log_consumers (read), those of log_pop_pending_v2 (read) and log_settle_v1
-- Locks:      those of log_settle_v1
create or replace function queen.log_pop_autopilot_v1(
    p_queue_ids uuid[],
    p_partitions text[],
    p_groups text[],
    p_budgets int[],
    p_max_partitions int[],
    out budgets int[],
    out max_partitions int[],
    out known_claims int[],
    out known_ids uuid[]
)
language plpgsql
as $$
declare
    c_widest constant int := 64;
    c_least_budget constant int := 100;
    c_spare constant int := 96; -- other hosts may take the oldest meanwhile
    c_settled constant int := 250;
    v_now constant timestamptz := clock_timestamp();
    v_target record;
    v_claim int;
    v_ready bigint; -- messages
    v_paced int;
begin
    budgets := p_budgets;
    max_partitions := p_max_partitions;
    for v_target in
        select target.claims, target.consumer_group, seen.sure, seen.ids, seen.untidy, seen.done,
               seen.ended_ids,
               greatest(least(seen.ready / seen.consumers, seen.pace, c_widest), 1) as width
        -- 1. Claims that want the same partitions share one look.
        from (
            select claim.queue_id, claim.partition, claim.consumer_group,
                   array_agg(claim.ord::int) as claims,
                   sum(coalesce(nullif(claim.max_partitions, 0), c_widest)) as want
            from unnest(p_queue_ids, p_partitions, p_groups, p_budgets, p_max_partitions)
                with ordinality
                as claim (queue_id, partition, consumer_group, budget, max_partitions, ord)
            group by claim.queue_id, claim.partition, claim.consumer_group
            having bool_or(claim.budget = 0 or claim.max_partitions = 0)
        ) as target
        cross join lateral (
            -- 2. Read the work list, and the leases that its cursors remember.
            with listed as materialized (
                select pending.partition_id, pending.sure,
                       case
                           when pending.claimable_at < v_now then pending.claimable_at
                       end as ready_at,
                       pending.missing, pending.finished, pending.holder, pending.sizing,
                       pending.ended_at, pending.released,
                       pending.claimable_at > pending.shelve_after as held
                from (
                    select *
                    from queen.log_pop_pending_v2(
                        array[target.queue_id], target.partition, target.consumer_group, v_now,
                        p_want => c_widest, p_estimate => true)
                    offset 0
                ) as pending
            ),
            leases as materialized (
                select (listed.sizing).leased_at, max(listed.ended_at) as ended_at,
                       count(*) filter (where listed.released) as finished,
                       queen.batch_seconds_v1((listed.sizing).seconds) as quick,
                       bool_or(queen.lease_sizing_isolates_v1(listed.sizing)) as alone,
                       array_agg(listed.partition_id) as ids
                from listed
                where (listed.sizing).leased_at is not null
                group by (listed.sizing).leased_at, (listed.sizing).claim, (listed.sizing).seconds
            )
            -- 3. Count the consumers, and find their pace.
            select totals.ready, totals.untidy, totals.done, oldest.sure, oldest.ids,
                   greatest(
                       totals.holders + cardinality(target.claims),
                       (
                           select count(*)
                           from leases as other
                           where last.leased_at between other.leased_at and other.ended_at
                       )) as consumers,
                   coalesce(
                       ceil(
                           last.finished
                               * least(2, last.quick / extract(epoch from v_now - last.leased_at))),
                       1) as pace,
                   (
                       select ended.ids
                       from leases as ended
                       where ended.ended_at <= v_now
                       order by ended.ended_at desc
                       limit 1
                   ) as ended_ids
            from (
                select count(listed.ready_at) as ready, min(listed.ready_at) as ready_since,
                       count(distinct listed.holder collate "C") as holders,
                       queen.log_pop_is_untidy_v1(
                           count(*) filter (where listed.missing), 0,
                           count(*) filter (where listed.held)) as untidy,
                       array_agg(listed.partition_id) filter (where listed.finished) as done
                from listed
            ) as totals
            cross join lateral (
                select array_agg(ready.sure) as sure, array_agg(ready.partition_id) as ids
                from (
                    select *
                    from listed
                    where listed.ready_at is not null
                    order by listed.ready_at, listed.partition_id
                    limit target.want + c_spare
                ) as ready
            ) as oldest
            left join lateral (
                select *
                from leases
                where leases.leased_at >= totals.ready_since
                  and leases.leased_at < v_now
                  and leases.ended_at <= v_now
                  and not leases.alone
                order by leases.ended_at desc
                limit 1
            ) as last on true
        ) as seen
    loop
        -- 4. Pass on the ready partitions, and remove finished ones from the list.
        if not v_target.untidy and v_target.ids is not null then
            known_claims := known_claims
                || array_fill(v_target.claims[1], array[cardinality(v_target.ids)]);
            known_ids := known_ids || v_target.ids;
            if queen.log_pop_is_untidy_v1(0, cardinality(v_target.done)) then
                perform queen.log_settle_v1(v_target.done[1 : c_settled]);
            end if;
        end if;

        -- 5. Size each claim. Only a large batch needs the cursors of the last lease.
        v_paced := null;
        foreach v_claim in array v_target.claims loop
            if max_partitions[v_claim] = 0 then
                max_partitions[v_claim] := v_target.width;
            end if;
            continue when budgets[v_claim] <> 0;
            select sum(ready.sure) into v_ready
            from unnest(v_target.sure[1 : least(max_partitions[v_claim], c_widest)])
                as ready (sure);
            if v_ready > c_least_budget and v_paced is null then
                select queen.paced_batch_v1(variadic array_agg(row(cursor.*)::queen.log_consumers))
                into v_paced
                from unnest(v_target.ended_ids) as ended (id),
                     queen.log_cursor_v1(ended.id, v_target.consumer_group) as cursor;
            end if;
            budgets[v_claim] := greatest(least(coalesce(v_ready, 0), v_paced), c_least_budget);
        end loop;
    end loop;
end
$$;
