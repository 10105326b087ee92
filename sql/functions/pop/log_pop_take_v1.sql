-- log_pop_take_v1: picks and locks the cursor rows for the claims of a call.
--
-- Parameters: what is wanted, a target a number from 1 on:
--             p_targets, p_queue_ids       aligned: the queues of each target
--             p_partitions, p_groups       by target: partition name (NULL = any), group
--             by claim: p_claim_targets, p_budgets (messages), p_max_partitions
--             p_known_claims, p_known_ids  of log_pop_autopilot_v1: the only candidates of these claims' targets
--             p_spare  candidates beyond the need, because others may hold the first ones
-- Returns:    (claim, partition), for each claim in the order of serving
-- Algorithm:  one statement lists the candidates of all targets, oldest claimable first. They are dealt
--             out in memory: to the first claim of a target until its budget or its partitions are spent,
--             then to the next. One statement locks what was dealt, no more than the claims need,
--             passing over rows that another call holds or has just leased; for those there is another
--             round. What a locked row really gives is read by log_pop_serve_v1, under the lock.
--             It also passes over a suspect that has to wait for its turn.
--             A work list that turns out to be untidy is mended first, and read again.
--             If all candidates were held, it starts again with more, until the lists have no others.
-- Tables:     those of log_pop_pending_v2 (read), log_pop_wait_v1 and suspect_cursor_admit_v1
-- Locks, in order: those of log_pop_wait_v1, log_consumers FOR UPDATE SKIP LOCKED, those of suspect_cursor_admit_v1: never waits.
create or replace function queen.log_pop_take_v1(p_targets int[], p_queue_ids uuid[], p_partitions text[],
                                                 p_groups text[], p_claim_targets int[], p_budgets int[],
                                                 p_max_partitions int[], p_known_claims int[] default null,
                                                 p_known_ids uuid[] default null, p_spare int default 32)
returns table (claim int, partition_id uuid)
language plpgsql
as $$
#variable_conflict use_column
declare
    c_most_suspects constant int := 500; -- each writes the group's row, which gets slower within a transaction
    v_now constant timestamptz := clock_timestamp();
    v_claims int[];         -- claim numbers, target after target
    v_targets int[];        -- candidates: target, partition, messages for sure
    v_ids uuid[];
    v_sure bigint[];
    v_untidy int[];         -- targets
    v_next int[];           -- by target: its next candidate, and its last
    v_last int[];
    v_turn int[];           -- by target: place in v_claims of the claim that is served, and of the last one
    v_end int[];
    v_left bigint[];        -- by target: what that claim still wants, in messages and partitions
    v_parts int[];
    v_served boolean := false;
    v_suspects int := 0;    -- passed over
    v_dealt int[];
    v_taken text[] := '{}'; -- cursor rows, when there are several targets: two may want the same one
    v_key text;
    v_place int;
    v_need_left bigint;
    v_need_parts int;
    v_target int;
    v_row record;
begin
    select array_agg(c.ord::int order by c.target, c.ord) into v_claims
    from unnest(p_claim_targets) with ordinality as c (target, ord)
    where c.target is not null;

    for v_try in 1 .. 2 loop
        select array_agg(k.target order by k.target, k.claimable_at, k.partition_id) filter (where k.sure is not null),
               array_agg(k.partition_id order by k.target, k.claimable_at, k.partition_id) filter (where k.sure is not null),
               array_agg(k.sure order by k.target, k.claimable_at, k.partition_id) filter (where k.sure is not null),
               array_agg(k.target) filter (where k.sure is null)
        into v_targets, v_ids, v_sure, v_untidy
        from (select t.target, k.*
              from (select s.target, array_agg(s.queue_id) as queue_ids,
                           (select array_agg(o.id) from unnest(p_known_claims, p_known_ids) as o (claim, id)
                            where p_claim_targets[o.claim] = s.target) as known
                    from unnest(p_targets, p_queue_ids) as s (target, queue_id)
                    group by s.target) as t
              join (select c.target, sum(c.max_partitions) as want
                    from unnest(p_claim_targets, p_max_partitions) as c (target, max_partitions)
                    group by c.target) as n on n.target = t.target
              cross join lateral (
                  with listed as materialized (
                      select x.partition_id, x.sure, x.claimable_at, x.missing, x.finished, x.shelve_after
                      from queen.log_pop_pending_v2(t.queue_ids, p_partitions[t.target], p_groups[t.target], v_now,
                                                    p_want => least(n.want + p_spare, 2147483647)::int, p_only => t.known) as x
                  )
                  (select l.partition_id, l.sure, l.claimable_at from listed l
                   where l.claimable_at < v_now and l.sure > 0
                   order by l.claimable_at, l.partition_id
                   limit n.want + p_spare)
                  union all
                  select null, null, null from listed l
                  having queen.log_pop_is_untidy_v1(count(*) filter (where l.missing), count(*) filter (where l.finished),
                                                    count(*) filter (where l.claimable_at > l.shelve_after))
              ) as k) as k;
        exit when v_untidy is null or v_try = 2;
        perform queen.log_pop_wait_v1(array(select s.queue_id from unnest(p_targets, p_queue_ids) as s (target, queue_id)
                                            where s.target = u.target), p_partitions[u.target], p_groups[u.target])
        from unnest(v_untidy) as u (target);
    end loop;

    for i in 1 .. coalesce(cardinality(v_targets), 0) loop
        v_target := v_targets[i];
        v_last[v_target] := i;
        if v_next[v_target] is null then
            v_next[v_target] := i;
        end if;
    end loop;
    for i in 1 .. coalesce(cardinality(v_claims), 0) loop
        v_target := p_claim_targets[v_claims[i]];
        v_end[v_target] := i;
        if v_turn[v_target] is null then
            v_turn[v_target] := i;
            v_left[v_target] := p_budgets[v_claims[i]];
            v_parts[v_target] := p_max_partitions[v_claims[i]];
        end if;
    end loop;

    loop
        v_dealt := '{}';
        for t in 1 .. coalesce(array_upper(v_next, 1), 0) loop
            v_place := v_turn[t];
            v_need_left := v_left[t];
            v_need_parts := v_parts[t];
            while v_place <= v_end[t] and v_next[t] <= v_last[t] loop
                v_dealt[cardinality(v_dealt) + 1] := v_next[t];
                v_need_left := v_need_left - v_sure[v_next[t]];
                v_need_parts := v_need_parts - 1;
                v_next[t] := v_next[t] + 1;
                if v_need_left <= 0 or v_need_parts <= 0 then
                    v_place := v_place + 1;
                    v_need_left := p_budgets[v_claims[v_place]];
                    v_need_parts := p_max_partitions[v_claims[v_place]];
                end if;
            end loop;
        end loop;
        exit when v_dealt = '{}';

        for v_row in
            select d.candidate, v_targets[d.candidate] as target, c.suspect
            from unnest(v_dealt) with ordinality as d (candidate, ord)
            cross join lateral queen.log_cursor_row_v1(v_ids[d.candidate], p_groups[v_targets[d.candidate]]) as seen
            cross join lateral (
                select (x.expiries).head is not null as suspect from queen.log_consumers x, queen.claim_hold_v1(x, v_now) as hold
                where x.ctid = seen.place and hold.reason is null
                limit 1
                for update of x skip locked) as c
            order by d.ord
        loop
            v_target := v_row.target;
            if cardinality(p_groups) > 1 then
                v_key := v_ids[v_row.candidate] || p_groups[v_target];
                continue when v_key = any (v_taken);
                v_taken[cardinality(v_taken) + 1] := v_key;
            end if;
            claim := v_claims[v_turn[v_target]];
            if v_row.suspect then
                if not queen.suspect_cursor_admit_v1(v_ids[v_row.candidate], p_groups[v_target], p_budgets[claim], v_now) then
                    v_suspects := v_suspects + 1;
                    continue;
                end if;
            end if;
            partition_id := v_ids[v_row.candidate];
            return next;
            v_served := true;
            v_left[v_target] := v_left[v_target] - v_sure[v_row.candidate];
            v_parts[v_target] := v_parts[v_target] - 1;
            if v_left[v_target] <= 0 or v_parts[v_target] <= 0 then
                v_turn[v_target] := v_turn[v_target] + 1;
                v_left[v_target] := p_budgets[v_claims[v_turn[v_target]]];
                v_parts[v_target] := p_max_partitions[v_claims[v_turn[v_target]]];
            end if;
        end loop;
    end loop;

    -- Only while nothing is taken, because SKIP LOCKED would take the rows of this transaction again.
    for t in 1 .. case when v_served or v_suspects > c_most_suspects then 0 else coalesce(array_upper(v_last, 1), 0) end loop
        if v_targets[v_last[t] - p_spare] = t then
            return query
            select * from queen.log_pop_take_v1(p_targets, p_queue_ids, p_partitions, p_groups, p_claim_targets,
                                                p_budgets, p_max_partitions, p_spare => 16 * p_spare);
            return;
        end if;
    end loop;
end
$$;
