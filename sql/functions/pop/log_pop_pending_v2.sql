-- log_pop_pending_v2: the work list of a group on some queues, and when each partition may be claimed.
--
-- Parameters: p_queue_ids; p_partition (name; NULL = all that are listed); p_group
--             p_now  the moment that leases are judged at
--             p_after, p_upto  a range of positions in the list
-- Returns:    per partition:
--             claimable_at  since when it is claimable, or when it will be (claim_hold_v1); NULL when nothing
--                           stored is behind the cursor, or when missing
--             sure          messages that a claim at claimable_at gets at least
--             missing       the group has no cursor row there
--             behind        the cursor is not at the end
--             finished      log_settle_v1 would remove it from the list
-- Tables:     queues, log_groups, log_catalog, log_partitions, log_consumers, log_segments, those of log_listed_v1 (read)
-- Locks:      none
create or replace function queen.log_pop_pending_v2(p_queue_ids uuid[], p_partition text, p_group text, p_now timestamptz,
                                                    p_after bigint default 0, p_upto bigint default 9223372036854775807)
returns table (partition_id uuid, queue_id uuid, claimable_at timestamptz, sure bigint, missing boolean, behind boolean,
               finished boolean)
language sql stable
as $$
    select p.id, p.queue_id,
           case when w.behind and (w.leased or h.created_at is not null) then hold.ends_at end,
           case when q.delayed_processing = 0 then p.last_offset else h.end_offset end - w.wanted + 1,
           c.partition_id is null, w.behind,
           c.partition_id is not null and p.last_offset < w.wanted and not w.leased and queen.log_is_quiet_v1(p.last_write_at)
    from unnest(p_queue_ids) as u (queue_id)
    cross join lateral (select x.* from queen.queues x where x.id = u.queue_id limit 1) as q
    cross join lateral (
        select distinct l.partition_id as id
        from queen.log_groups g, queen.log_listed_v1(g.queue_id, g.id, p_after, p_upto) as l
        where p_partition is null and g.queue_id = q.id and g.consumer_group = p_group
        union all
        select k.id from queen.log_catalog_named_v1(q.id, p_partition) as k where p_partition is not null) as listed
    cross join lateral queen.log_partition_v1(listed.id) as p
    left join lateral queen.log_cursor_v1(p.id, p_group) as c on true
    cross join lateral (select greatest(c.committed + 1, p.log_start) as wanted, queen.lease_is_live_v1(row(c.*), p_now) as leased,
                               (p.last_offset > c.committed) is true as behind) as w
    left join lateral (
        select x.created_at, x.end_offset from queen.log_head_v1(p.id, w.wanted) as x
        where w.behind and not w.leased
        offset 0) as h on true
    cross join lateral queen.claim_hold_v1(row(c.*), p_now, row(q.*), p.last_offset - w.wanted + 1, h.created_at) as hold;
$$;
