-- log_pop_discover_v1: one pop over every queue of a namespace or task.
--
-- Parameters: p_namespace, p_task  '' = any; the rest as log_pop_multi_v1
--             p_queues  names: the others have no work, and are not read; NULL = not known
--             p_skipped  names of queues to leave out, unless no other is left
--             p_may_wait  the caller has yet to wait for the keeper, so a filtered group counts as moved
-- Returns:    as log_pop_multi_v1, claim = 1; conflation is NULL when the policies of the queues differ.
--             With p_queues, an empty result has a row for each of them where something is pending, with its place as claim.
-- Algorithm:  registers the group on each matching queue, and subscribes it to the labels for later ones.
--             Then it claims as log_pop_multi_v1 does, from the
--             partitions of all of them, by priority, then oldest claimable first. Each queue is served by the group's
--             policy there; when all of them conflate, the number of partitions is the only limit.
--             If it loses the turn in the limited queues that it chose, it searches the unlimited ones.
-- Tables:     queues, consumer_groups_metadata, log_partitions, log_segments, log_consumers
-- Locks, in order: those of log_group_register_v1, label_subscribe_v1 and job_pop_v2, then log_consumers FOR UPDATE SKIP LOCKED, and those of log_pop_admit_v1.
create or replace function queen.log_pop_discover_v1(p_namespace text, p_task text, p_group text,
                                                     p_budget int, p_max_partitions int,
                                                     p_lease_seconds int, p_worker text,
                                                     p_auto_ack boolean, p_sub_mode text, p_sub_from text,
                                                     p_conflate boolean,
                                                     p_width int, p_most_bytes int,
                                                     p_cut_bytes int, p_chosen text,
                                                     p_retry_width int, p_queues text[],
                                                     p_skipped text[], p_may_wait boolean default false)
returns setof queen.pop_result
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    v_pops queen.pop_requests := (array[p_budget], array[p_max_partitions], array[p_lease_seconds], array[p_worker], array[p_auto_ack], null,
                                  p_most_bytes, p_cut_bytes, nullif(array[p_chosen], '{null}'), array[p_retry_width]);
    v_row queen.pop_result;
    v_ids uuid[];
    v_ranked boolean;
    v_restricted boolean;
    v_has_jobs boolean;
    v_has_filters boolean;
    v_job_id uuid;
    v_known uuid[];
    v_searched uuid[];
    v_partitions uuid[];
    v_caps int[];
    v_newest_queues uuid[];
    v_newest uuid[];
    v_conflation boolean := coalesce(p_conflate, false);
    v_budget int := p_budget;
    v_max_partitions int := p_max_partitions;
    v_served boolean := false;
    v_names text[] := p_queues;
begin
    -- The sizes of a conflating pop depend on the policies of all its queues.
    if v_names is null or exists (select from unnest(p_queues) as u (name) join queen.queues q on q.name = u.name
                                  cross join lateral queen.group_metadata_v1(q.id, p_group) as m where m.conflation) then
        v_names := array(select l.name from queen.pop_labelled_queues_v1(p_namespace, p_task, p_group, null) as l);
        if not v_names <@ p_skipped then
            v_names := array(select u.name from unnest(v_names) as u (name) where u.name <> all (p_skipped));
        end if;
    end if;
    select array_agg(q.id), bool_or(q.priority <> 0),
           bool_or(queen.claim_is_restricted_v1(row(q.*), p_group)), bool_or(k.id is not null),
           bool_or(q.filter_of is not null)
    into v_ids, v_ranked, v_restricted, v_has_jobs, v_has_filters
    from unnest(v_names) as u (name)
    cross join lateral (select x.* from queen.queues x where x.name = u.name limit 1) as q
    cross join lateral queen.pop_has_labels_v1(row(q.*), p_namespace, p_task)
    left join queen.log_catalog k on k.queue_id = q.id and k.name = queen.job_partition_name_v1();
    if v_has_filters and p_may_wait then
        select 1, '' into v_row.claim, v_row.queue;
        return next v_row;
        return;
    end if;
    if v_ids is not null then
        select array_agg(u.id) filter (where u.registered), array_agg(u.id) filter (where u.conflation),
               case when bool_and(coalesce(u.conflation, p_conflate, false))
                         = bool_or(coalesce(u.conflation, p_conflate, false))
                    then bool_or(coalesce(u.conflation, p_conflate, false)) end
        into v_known, v_newest_queues, v_conflation
        from queen.log_group_register_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]),
                                         array_fill(p_sub_mode, array[cardinality(v_ids)]),
                                         array_fill(p_sub_from, array[cardinality(v_ids)]),
                                         array_fill(p_conflate, array[cardinality(v_ids)])) as r,
             unnest(v_ids, r.registered, r.conflation) as u (id, registered, conflation);
    end if;
    -- A queue that came before a new subscription is registered by the next call: this one must not
    -- wait for a queue any more.
    if queen.label_subscribe_v1(p_namespace, p_task, p_group, p_sub_mode, p_sub_from) then
        if exists (select from queen.pop_labelled_queues_v1(p_namespace, p_task, p_group, null) as labelled
                   join queen.queues queue using (name)
                   where not exists (select from queen.group_metadata_v1(queue.id, p_group))) then
            select 0, v_conflation, false, false
            into v_row.retry_after_ms, v_row.conflation, v_row.held, v_row.blocked;
            for v_claim in 1 .. coalesce(cardinality(p_queues), 1) loop
                v_row.claim := v_claim;
                return next v_row;
            end loop;
            return;
        end if;
    end if;
    if v_ids is not null then
        v_job_id := case when v_has_jobs then queen.job_turn_v1(v_known, null, p_group) end;
        if v_job_id is not null then
            for v_row in select * from queen.job_pop_v2(v_job_id, null, p_group, true, '{1}', v_pops) loop
                v_row.conflation := v_conflation;
                for v_claim in 1 .. case when v_row.take is null then coalesce(cardinality(p_queues), 1) else 1 end loop
                    v_row.claim := v_claim; -- without jobs, the row says that no queue was searched
                    return next v_row;
                end loop;
            end loop;
            if found then
                return;
            end if;
        end if;
        if v_conflation then
            v_budget := 2147483647;
            v_max_partitions := coalesce(p_width, 1);
        end if;
        v_searched := v_known;
        for v_try in 1 .. 2 loop
            if v_ranked then
                v_partitions := queen.log_pop_take_ranked_v1(v_searched, p_group, v_budget, v_max_partitions);
            else
                select array_agg(t.partition_id) into v_partitions
                from queen.log_pop_take_v1(array(select 1 from unnest(v_searched)), v_searched, array[null::text],
                                           array[p_group], array[1], array[v_budget], array[v_max_partitions]) as t;
            end if;
            exit when not v_restricted or coalesce(v_partitions, '{}') = '{}';
            select a.partition_ids, a.caps into v_partitions, v_caps
            from queen.log_pop_admit_v1(array(select 1 from unnest(v_partitions)), v_partitions, array[null::text], array[p_group],
                                        array[p_budget]) as a;
            exit when v_partitions is not null;
            v_searched := array(select q.id from queen.queues q
                                where q.id = any (v_known) and not queen.claim_is_restricted_v1(row(q.*), p_group));
        end loop;
        if v_newest_queues is not null then
            select array_agg(p.id order by u.ord) filter (where p.queue_id <> all (v_newest_queues)),
                   array_agg(u.cap order by u.ord) filter (where p.queue_id <> all (v_newest_queues)),
                   array_agg(p.id order by u.ord) filter (where p.queue_id = any (v_newest_queues))
            into v_partitions, v_caps, v_newest
            from unnest(v_partitions, v_caps) with ordinality as u (id, cap, ord)
            cross join lateral queen.log_partition_v1(u.id) as p;
        end if;
        if v_partitions is not null and v_newest is not null then
            v_pops.most_bytes := null; -- two calls serve the claim, and one must not lease while the other declines
        end if;
        return query
        with served as materialized (
            select * from queen.log_pop_deliver_v2(array_fill(1, array[coalesce(cardinality(v_partitions), 0)]), v_partitions, v_caps,
                                                   array_fill(1, array[coalesce(cardinality(v_newest), 0)]), v_newest, array[p_group], v_pops)
        )
        select 1, s.queue, s.partition_id, s.partition, s.batch_end, s.lease_seconds, s.attempt,
               s.base_offset, s.start_idx, s.take, s.created_at, s.blob, case when s.more then 0 end, v_conflation, s.conflated,
               false, null::int, null::int, false, s.last_error
        from served s
        where not v_restricted
           or (select queen.log_pop_charge_v1(array_agg(x.partition_id), array_agg(p_group), array_agg(x.take)) from served x)
        order by s.conflated is not null, s.rank, s.base_offset;
        v_served := found;
    end if;
    if not v_served and p_queues is not null then
        for v_row.claim, v_row.retry_after_ms, v_row.held, v_row.blocked in
            select u.ord, r.ms, false, r.blocked
            from unnest(p_queues) with ordinality as u (name, ord)
            cross join lateral (select x.* from queen.queues x where x.name = u.name limit 1) as q
            cross join lateral (
                select 0 as ms, false as blocked where q.id <> all (v_known) is not false
                union all
                select x.ms, x.blocked
                from queen.pop_may_have_work_v1(q.id, p_group) as w,
                     queen.log_pop_retry_v1(array[q.id], null, p_group, w.found and queen.claim_is_restricted_v1(row(q.*), p_group)) as x
                where q.id = any (v_known)) as r
            cross join lateral queen.pop_has_labels_v1(row(q.*), p_namespace, p_task)
            order by u.ord
        loop
            return next v_row;
        end loop;
    elsif not v_served then
        select 1, r.ms, v_conflation, false, r.blocked into v_row.claim, v_row.retry_after_ms, v_row.conflation, v_row.held, v_row.blocked
        from (select 0 as ms, false as blocked where cardinality(v_known) is distinct from cardinality(v_ids)
              union all
              select x.ms, x.blocked from queen.log_pop_retry_v1(v_ids, null, p_group, v_restricted) as x
              where cardinality(v_known) is not distinct from cardinality(v_ids)) as r;
        return next v_row;
    end if;
end
$$;
