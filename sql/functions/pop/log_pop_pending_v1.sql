-- log_pop_pending_v1: what a group has not consumed yet on some queues, and when it may.
--
-- Parameters: p_queue_ids; p_partition (name; NULL = all of the queues); p_group
--             p_now  the moment that leases are judged at
--             p_after, p_upto  of a whole queue only the partitions last written after p_after (NULL = all) up to p_upto
-- Returns:    per partition with something behind the cursor:
--             claimable_at  since when it is claimable, or when it will be (claim_hold_v1); NULL when
--                           all of it was deleted, or when missing
--             sure          messages that a claim at claimable_at gets at least
--             missing       the group has no cursor row there
-- Algorithm:  only partitions written since the group had consumed everything (drained_before) are looked at:
--             the cost follows what is active, not how many partitions a queue has.
-- Tables:     queues, consumer_groups_metadata, log_partitions, log_consumers, log_segments (read)
-- Locks:      none
drop function if exists queen.log_pop_pending_v1(uuid[], text, text, timestamptz);
create or replace function queen.log_pop_pending_v1(p_queue_ids uuid[], p_partition text, p_group text,
                                                    p_now timestamptz, p_after timestamptz default null,
                                                    p_upto timestamptz default 'infinity')
returns table (partition_id uuid, queue_id uuid, claimable_at timestamptz, sure bigint, missing boolean)
language sql stable
as $$
    select p.id, p.queue_id,
           case when w.leased or h.created_at is not null then hold.ends_at end,
           case when q.delayed_processing = 0 then p.last_offset else h.end_offset end - w.wanted + 1,
           c.partition_id is null
    from (
        select x.id, x.queue_id, x.last_offset, x.log_start
        from queen.consumer_groups_metadata m
        cross join lateral ( -- in this order there is one index only, whatever the planner believes
            select l.id, l.queue_id, l.last_offset, l.log_start from queen.log_partitions l
            where (l.queue_id, l.last_write_at) > (m.queue_id, greatest(m.drained_before, p_after))
              and (l.queue_id, l.last_write_at) <= (m.queue_id, p_upto)
            order by l.queue_id, l.last_write_at
            offset 0) as x
        where p_partition is null and m.queue_id = any (p_queue_ids) and m.consumer_group = p_group
        union all
        select x.id, x.queue_id, x.last_offset, x.log_start
        from unnest(p_queue_ids) as u (queue_id)
        cross join lateral queen.log_partition_named_v1(u.queue_id, p_partition) as x
    ) as p
    join queen.queues q on q.id = p.queue_id
    left join lateral ( -- limit: a look-up per partition, whatever the statistics make the planner believe
        select x.* from queen.log_consumers x
        where x.partition_id = p.id and x.consumer_group = p_group
        limit 1) as c on true
    cross join lateral (select greatest(c.committed + 1, p.log_start) as wanted, queen.lease_is_live_v1(c, p_now) as leased) as w
    left join lateral (
        select x.created_at, x.end_offset from queen.log_head_v1(p.id, w.wanted) as x
        where not w.leased) as h on true
    cross join lateral queen.claim_hold_v1(c, p_now, q, p.last_offset - w.wanted + 1, h.created_at) as hold
    where c.partition_id is null or p.last_offset > c.committed;
$$;
