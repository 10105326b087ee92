-- log_pop_autopilot_v1: chooses what autopilot claims leave open, from what is ready and how the group consumes.
--
-- Parameters: one element per claim, aligned; as log_pop_multi_v1. A budget or a number of partitions of 0
--             is to be chosen.
-- Returns:    the same two arrays without zeros
-- Algorithm:  the cursors in the group's work list show its leases on every host. The partitions are the lowest of:
--             - the claim's share: the ready partitions, divided by the consumers. Those are the live leases and these
--               claims, or the leases that overlapped the last one, because a consumer holds none between ack and pop.
--             - twice as many as the lease that ended last has finished, and no more than batch_seconds_v1 of work
--               at its pace. Idle time since then counts as work.
--             Only leases that were taken while the oldest ready partition already waited count. So whenever the group
--             has caught up, which is when polls wait, it starts again with one partition.
--             Budget: what is ready on so many, 100 to 1000. log_pop_serve_v1 may deliver less (lease_sizing_v1).
-- Tables:     those of log_pop_pending_v2 (read)
-- Locks:      none
create or replace function queen.log_pop_autopilot_v1(p_queue_ids uuid[], p_partitions text[], p_groups text[],
                                                      p_budgets int[], p_max_partitions int[],
                                                      out budgets int[], out max_partitions int[])
language plpgsql stable
as $$
declare
    c_widest constant int := 64;
    v_now constant timestamptz := clock_timestamp();
    v_target record;
    v_claim int;
begin
    budgets := p_budgets;
    max_partitions := p_max_partitions;
    for v_target in
        select t.claims, r.sure, greatest(least(r.ready / r.consumers, r.pace, c_widest), 1) as width
        from (select u.queue_id, u.partition, u.consumer_group, array_agg(u.ord::int) as claims
              from unnest(p_queue_ids, p_partitions, p_groups, p_budgets, p_max_partitions) with ordinality
                   as u (queue_id, partition, consumer_group, budget, max_partitions, ord)
              where u.budget = 0 or u.max_partitions = 0
              group by u.queue_id, u.partition, u.consumer_group) as t
        cross join lateral (
            with listed as materialized (
                select x.sure, case when x.claimable_at < v_now then x.claimable_at end as ready_at, x.holder, x.sizing, x.ended_at, x.released
                from queen.log_pop_pending_v2(array[t.queue_id], t.partition, t.consumer_group, v_now, p_want => c_widest) as x
            ), leases as materialized (
                select (l.sizing).leased_at, max(l.ended_at) as ended_at, count(*) filter (where l.released) as finished,
                       queen.batch_seconds_v1((l.sizing).seconds) as quick, bool_or((l.sizing).alone_upto is not null) as alone
                from listed l
                where (l.sizing).leased_at is not null
                group by (l.sizing).leased_at, (l.sizing).claim, (l.sizing).seconds
            )
            select a.ready,
                   array(select l.sure from listed l where l.ready_at is not null order by l.ready_at limit c_widest) as sure,
                   greatest(a.holders + cardinality(t.claims),
                            (select count(*) from leases o where last.leased_at between o.leased_at and o.ended_at)) as consumers,
                   coalesce(ceil(last.finished * least(2, last.quick / extract(epoch from v_now - last.leased_at))), 1) as pace
            from (select count(l.ready_at) as ready, min(l.ready_at) as oldest, count(distinct l.holder collate "C") as holders
                  from listed l) as a
            left join lateral (
                select * from leases s
                where s.leased_at >= a.oldest and s.leased_at < v_now and s.ended_at <= v_now and not s.alone
                order by s.ended_at desc
                limit 1) as last on true) as r
    loop
        foreach v_claim in array v_target.claims loop
            if max_partitions[v_claim] = 0 then
                max_partitions[v_claim] := v_target.width;
            end if;
            if budgets[v_claim] = 0 then
                budgets[v_claim] := (select least(greatest(sum(s), 100), 1000) from unnest(v_target.sure[1 : max_partitions[v_claim]]) as s);
            end if;
        end loop;
    end loop;
end
$$;
