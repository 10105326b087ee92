-- log_pop_ready_v1: which partitions are claimable, for the ready boards of the hosts.
--
-- Parameters: p_queues, p_groups  aligned: names
--             p_limit             partitions at most, each
--             p_after             aligned: look only at the next p_limit rows of the work list, from here on
--                                 ('-infinity' = the first); NULL = at all
-- Returns:    per pair, by its ordinal: ready: the partitions, oldest claimable first. NULL unless the
--             claims are undelayed (claim_is_undelayed_v1), and need no job partition that the board cannot list.
--             A limited group is listed whole or not at all, and only if it has room for all its ready partitions.
--             next_ms: in how many milliseconds there may be others; 0 = there are now, or the group is
--             not registered yet; NULL = nothing else is pending, or ready is NULL for good.
--             reached: the p_after that goes on; NULL = nothing is left to look at
-- Algorithm:  log_pop_pending_v2. Where it finds something to mend, log_pop_wait_v1 does that as it does
--             for the pops that ask PostgreSQL themselves, and says when to ask again.
--             Hosts keep p_after as a time, so a position travels as microseconds since 1970.
-- Tables:     those of log_pop_wait_v1 and job_group_is_idle_v1
-- Locks:      those of log_pop_wait_v1
create or replace function queen.log_pop_ready_v1(p_queues text[], p_groups text[], p_limit int,
                                                  p_after timestamptz[])
returns table (ordinal int, ready uuid[], next_ms int, reached timestamptz)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_column
declare
    c_soon constant int := 20; -- ms, as in log_pop_wait_v1
    c_offered constant int := 200; -- claimable partitions after which log_pop_offer_v1 stops
    c_few constant int := 32; -- rows of a list that is not worth counting
    v_now constant timestamptz := clock_timestamp();
begin
    return query
    select u.ord::int, r.ids[1 : p_limit],
           case when m.conflation is null or g.cursors_from is null or (cardinality(r.ids) > p_limit and u.after is null) then 0
                when r.untidy or (r.ids = '{}' and r.upto is null and (r.emptied or g.seeding))
                    then queen.log_pop_wait_v1(array[q.id], null, u.consumer_group, r.after, r.upto)
                when g.seeding and r.ids is not null then 100
                when r.next_at is not null
                    then least(greatest(ceil(1000 * extract(epoch from r.next_at - v_now)), case when r.ids = '{}' then c_soon end), 2147483647)::int end,
           timestamptz 'epoch' + r.upto * interval '1 microsecond'
    from unnest(p_queues, p_groups, p_after) with ordinality as u (queue, consumer_group, after, ord)
    left join queen.queues q on q.name = u.queue
    left join queen.consumer_groups_metadata m on m.queue_id = q.id and m.consumer_group = u.consumer_group
    left join queen.log_groups g on g.queue_id = q.id and g.consumer_group = u.consumer_group
    left join lateral (
        select a.after, w.upto, k.*
        from (select (1000000 * extract(epoch from greatest(u.after, 'epoch')))::bigint as after,
                     queen.claim_is_restricted_v1(q, u.consumer_group) as limited) as a
        left join lateral ( -- the last row of this look; none = all that are left
            select queen.log_unshelved_nth_v1(q, g.id, v_now, a.after, p_limit) as upto
            from (select from queen.log_listed_v1(q.id, g.id, a.after) offset least(p_limit, c_few) - 1 limit 1) as l
            where not a.limited
            offset 0) as w on u.after is not null
        cross join lateral (
            select coalesce(array_agg(k.partition_id order by k.claimable_at, k.partition_id)
                                filter (where k.claimable_at < v_now), '{}') as ids,
                   least(min(k.claimable_at) filter (where k.claimable_at >= v_now),
                         (select n.due_at from queen.log_shelf_next_v1(g.id, v_now) as n)) as next_at,
                   bool_or(k.behind and k.claimable_at is null) as emptied,
                   queen.log_pop_is_untidy_v1(count(*) filter (where k.missing), count(*) filter (where k.finished),
                                              count(*) filter (where k.claimable_at > k.shelve_after)) as untidy
            from (select * from queen.log_pop_pending_v2(array[q.id], null, u.consumer_group, v_now, a.after,
                                                         coalesce(w.upto, 9223372036854775807)) offset 0) as k
            where case when q.lease_scope = 'message' then not queen.job_group_is_idle_v1(q.id, g.id, u.consumer_group) else true end) as k
        where queen.claim_is_undelayed_v1(q, m) and g.cursors_from is not null
          and case when a.limited then (select x.reason is null from queen.group_room_v1(q, u.consumer_group, v_now) as x) else true end
          and case when a.limited and k.ids <> '{}'
                   then (select cardinality(k.ids) <= least(x.places, x.messages, c_offered - 1) from queen.group_room_v1(q, u.consumer_group, v_now) as x)
                   else true end
          and (not queen.job_group_is_ordered_v1(u.consumer_group, g.keeps_state) or not queen.job_partition_is_read_v1(q, g.id))
        offset 0
    ) as r on true;
end
$$;
