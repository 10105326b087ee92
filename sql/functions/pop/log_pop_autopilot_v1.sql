-- log_pop_autopilot_v1: chooses what autopilot claims leave open, from what is ready and how the group consumes.
--
-- Parameters: one element per claim, aligned; as log_pop_multi_v1. A budget or a number of partitions of 0
--             is to be chosen.
-- Returns:    the same two arrays without zeros
--             known_claims, known_ids  aligned: the oldest ready partitions, each with a claim that wants it. They save
--             log_pop_take_v1 from reading the list again, unless cursors are missing or to be shelved.
-- Algorithm:  the cursors in the group's work list show its leases on every host. The partitions are the lowest of:
--             - the claim's share: the ready partitions, divided by the consumers. Those are the live leases and these
--               claims, or the leases that overlapped the last one, because a consumer holds none between ack and pop.
--             - twice as many as the lease that ended last has finished, and no more than batch_seconds_v1 of work
--               at its pace. Idle time since then counts as work.
--             Only leases that were taken while the oldest ready partition already waited count. So whenever the group
--             has caught up, which is when polls wait, it starts again with one partition.
--             Budget: what is ready on so many, 100 to 1000. log_pop_serve_v1 may deliver less (lease_sizing_v1).
-- Tables:     those of log_pop_pending_v2 (read) and log_settle_v1
-- Locks:      those of log_settle_v1
create or replace function queen.log_pop_autopilot_v1(p_queue_ids uuid[], p_partitions text[], p_groups text[],
                                           p_budgets int[], p_max_partitions int[],
                                           out budgets int[], out max_partitions int[],
                                           out known_claims int[], out known_ids uuid[])
language plpgsql
as $$
declare
    c_widest constant int := 64;
    c_spare constant int := 96; -- other hosts may take the oldest meanwhile
    c_settled constant int := 250;
    v_now constant timestamptz := clock_timestamp();
    v_target record;
    v_claim int;
begin
    budgets := p_budgets;
    max_partitions := p_max_partitions;
    for v_target in
        select t.claims, r.sure, r.ids, r.untidy, r.done, greatest(least(r.ready / r.consumers, r.pace, c_widest), 1) as width
        from (select u.queue_id, u.partition, u.consumer_group, array_agg(u.ord::int) as claims,
                     sum(coalesce(nullif(u.max_partitions, 0), c_widest)) as want
              from unnest(p_queue_ids, p_partitions, p_groups, p_budgets, p_max_partitions) with ordinality
                   as u (queue_id, partition, consumer_group, budget, max_partitions, ord)
              group by u.queue_id, u.partition, u.consumer_group
              having bool_or(u.budget = 0 or u.max_partitions = 0)) as t
        cross join lateral (
            with listed as materialized (
                select x.partition_id, x.sure, case when x.claimable_at < v_now then x.claimable_at end as ready_at, x.missing,
                       x.finished, x.holder, x.sizing, x.ended_at, x.released, x.claimable_at > x.shelve_after as held
                from (select * from queen.log_pop_pending_v2(array[t.queue_id], t.partition, t.consumer_group, v_now,
                                                             p_want => c_widest, p_estimate => true) offset 0) as x
            ), leases as materialized (
                select (l.sizing).leased_at, max(l.ended_at) as ended_at, count(*) filter (where l.released) as finished,
                       queen.batch_seconds_v1((l.sizing).seconds) as quick,
                       bool_or(queen.lease_sizing_isolates_v1(l.sizing)) as alone
                from listed l
                where (l.sizing).leased_at is not null
                group by (l.sizing).leased_at, (l.sizing).claim, (l.sizing).seconds
            )
            select a.ready, a.untidy, a.done, k.sure, k.ids,
                   greatest(a.holders + cardinality(t.claims),
                            (select count(*) from leases o where last.leased_at between o.leased_at and o.ended_at)) as consumers,
                   coalesce(ceil(last.finished * least(2, last.quick / extract(epoch from v_now - last.leased_at))), 1) as pace
            from (select count(l.ready_at) as ready, min(l.ready_at) as oldest, count(distinct l.holder collate "C") as holders,
                         queen.log_pop_is_untidy_v1(count(*) filter (where l.missing), 0,
                                                    count(*) filter (where l.held)) as untidy,
                         array_agg(l.partition_id) filter (where l.finished) as done
                  from listed l) as a
            cross join lateral (
                select array_agg(o.sure) as sure, array_agg(o.partition_id) as ids
                from (select * from listed l where l.ready_at is not null order by l.ready_at, l.partition_id limit t.want + c_spare) as o) as k
            left join lateral (
                select * from leases s
                where s.leased_at >= a.oldest and s.leased_at < v_now and s.ended_at <= v_now and not s.alone
                order by s.ended_at desc
                limit 1) as last on true) as r
    loop
        if not v_target.untidy and v_target.ids is not null then
            known_claims := known_claims || array_fill(v_target.claims[1], array[cardinality(v_target.ids)]);
            known_ids := known_ids || v_target.ids;
            if queen.log_pop_is_untidy_v1(0, cardinality(v_target.done)) then
                perform queen.log_settle_v1(v_target.done[1 : c_settled]);
            end if;
        end if;
        foreach v_claim in array v_target.claims loop
            if max_partitions[v_claim] = 0 then
                max_partitions[v_claim] := v_target.width;
            end if;
            if budgets[v_claim] = 0 then
                budgets[v_claim] := (select least(greatest(sum(s), 100), 1000) from unnest(v_target.sure[1 : least(max_partitions[v_claim], c_widest)]) as s);
            end if;
        end loop;
    end loop;
end
$$;
