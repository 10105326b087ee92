-- log_pop_pending_v2: the work list of a group on some queues, and when each partition may be
-- claimed.
--
-- Parameters: p_queue_ids; p_partition (name; NULL = all that are listed and not shelved); p_group
--             p_now  the moment that leases are judged at
--             p_after, p_upto  a range of positions in the list
--             p_want  for a paused or limited group, log_pop_offer_v1 chooses the partitions, and
--                 this is its parameter
--             p_only  partitions that stand in for the list; NULL = it is read
--             p_estimate  as of log_pop_state_v1
-- Returns:    per partition:
--             claimable_at  since when it is claimable, or when it will be (claim_hold_v1); NULL
--                 when nothing stored is behind the cursor, or when missing
--             sure          messages that a claim at claimable_at gets at least. 0 for a job
--                 cursor, which only job_pop_v2 serves; any budget for a due retry, which is
--                 delivered alone
--             missing       the group has no cursor row there
--             behind        the cursor is not at the end
--             finished      log_settle_v1 would remove it from the list
--             holder        the id of its live lease
--             sizing, ended_at, released  of its last lease: when it ended or will expire, and
--                 whether an ack ended it
--             shelve_after  log_shelve_v1 takes it if claimable_at is later; NULL = it does not
-- Tables:     queues, log_groups, log_catalog, those of log_unshelved_v1, log_pop_offer_v1 and
--             log_pop_state_v1 (read)
-- Locks:      none
create or replace function queen.log_pop_pending_v2(
    p_queue_ids uuid[],
    p_partition text,
    p_group text,
    p_now timestamptz,
    p_after bigint default 0,
    p_upto bigint default 9223372036854775807,
    p_want int default null,
    p_only uuid[] default null,
    p_estimate boolean default false
)
returns table (
    partition_id uuid,
    queue_id uuid,
    claimable_at timestamptz,
    sure bigint,
    missing boolean,
    behind boolean,
    finished boolean,
    holder text,
    sizing queen.lease_sizing,
    ended_at timestamptz,
    released boolean,
    shelve_after timestamptz
)
language sql stable
as $$
    select s.partition_id, s.queue_id, s.claimable_at,
           case when s.sure > listed.most then listed.most else s.sure end,
           s.missing, s.behind, s.finished, s.holder, s.sizing, s.ended_at, s.released,
           s.shelve_after
    from unnest(p_queue_ids) as u (queue_id)
    cross join lateral (select x.* from queen.queues x where x.id = u.queue_id limit 1) as q
    cross join lateral (select queen.claim_is_restricted_v1(row(q.*), p_group) as restricted) as r
    cross join lateral (
        select distinct l.partition_id as id, null::int as most
        from queen.log_groups g, queen.log_unshelved_v1(row(q.*), g.id, p_now, p_after, p_upto) as l
        where p_partition is null
          and not r.restricted
          and p_only is null
          and g.queue_id = q.id
          and g.consumer_group = p_group
        union all
        select o.id, null
        from unnest(p_only) as o (id)
        where p_partition is null and not r.restricted and p_only is not null
        union all
        select k.id, null
        from queen.partitions_named_v1(q.id, p_partition) as k (id)
        where p_partition is not null and not r.restricted
        union all
        select distinct o.partition_id, o.most
        from queen.log_pop_offer_v1(q.id, p_partition, p_group, p_now, p_want) as o
        where r.restricted
    ) as listed
    cross join lateral queen.log_pop_state_v1(row(q.*), listed.id, p_group, p_now, p_estimate) as s;
$$;
