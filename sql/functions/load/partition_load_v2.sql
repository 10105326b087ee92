-- partition_load_v2: what lies in a partition and how far it is consumed, by watermarks and
-- job_figures_v1.
--
-- Parameters: p_group  whose cursor counts; NULL = the lowest over all groups
--             p_has_dead  false: the caller knows that it has no dead letters
-- Returns:    one row. total = retained messages; pending = behind the cursor (without one: all
--             that group 0 has not cancelled), leased ones included; processing = in live leases,
--             at most pending; wanted = first offset not consumed; consumed = positions retired,
--             over the groups that count; oldest = when the first pending message was pushed. dead
--             and oldest cost look-ups, and only when they are asked for.
--             retrying = with a retry that waits; ready = pending, and neither processing nor only
--             waiting; open = with an open row
-- Tables:     log_partitions, log_catalog, log_work, log_segments, those of log_cursors_v1 and
--             job_figures_v1 (read)
-- Locks:      none
create or replace function queen.partition_load_v2(
    p_partition_id uuid, p_group text default null, p_has_dead boolean default true
)
returns table (
    queue_id uuid,
    partition_id uuid,
    partition text,
    created_at timestamptz,
    last_write_at timestamptz,
    newest timestamptz,
    last_offset bigint,
    log_start bigint,
    wanted bigint,
    total bigint,
    pending bigint,
    processing bigint,
    consumed bigint,
    dead bigint,
    oldest timestamptz,
    retrying bigint,
    ready bigint,
    open bigint,
    pushed bigint
)
language sql stable
as $$
    select p.queue_id, p.id, queen.partition_label_v1(p.name), p.created_at, p.last_write_at,
           case when p.oldest_live_at is not null then p.last_created_at end,
           p.last_offset, s.log_start, t.wanted,
           greatest(p.last_offset - s.log_start + 1, 0),
           n.pending, n.processing,
           greatest(t.consumed - coalesce(j.unconsumed, 0), 0),
           case
               when p_has_dead
                   then (
                       select k.dead
                           + (
                               select coalesce(sum(w.dead), 0)
                               from queen.log_work w
                               where w.partition_id = p.id
                           )::bigint
                       from queen.log_catalog_v1(p.id) as k
                   )
               else 0
           end,
           least(
               j.oldest,
               case
                   when p.last_offset >= t.wanted
                       then (
                           select h.created_at
                           from queen.log_head_v1(p.id, coalesce(j.head, t.wanted)) as h
                       )
               end),
           coalesce(j.retrying, 0),
           greatest(n.pending - n.processing - coalesce(j.waiting, 0), 0),
           coalesce(j.open, 0),
           p.last_offset + 1 - coalesce(p.first_offset, 0)
    from queen.log_partition_v1(p_partition_id) as p
    cross join lateral (
        select coalesce(k.upto + 1, p.log_start) as log_start
        from queen.log_cleared_v1(p.queue_id, p.id) as k
        offset 0
    ) as s
    cross join lateral (
        select greatest(min(c.committed) + 1, s.log_start) as wanted,
               coalesce(
                   sum(greatest((c.cursor).batch_end - greatest(c.committed, p.log_start - 1), 0))
                       filter (where queen.lease_is_live_v1(c.cursor, statement_timestamp())),
                   0)::bigint as leased,
               coalesce(sum((c.cursor).total_consumed), 0)::bigint as consumed,
               array_agg(c.group_id) as group_ids,
               array_agg(greatest(c.committed + 1, s.log_start)) as heads,
               array_agg((c.cursor).jobs_floor) as floors,
               count((c.cursor).jobs_floor) > 0 as has_rows
        from queen.log_cursors_v1(row(p.*)) as c
        where p_group is null or c.consumer_group = p_group
    ) as t
    left join lateral (
        select *
        from queen.job_figures_v1(
            p.id, coalesce(t.group_ids, '{0}'), coalesce(t.heads, array[t.wanted]),
            coalesce(t.floors, '{infinity}'))
        where t.has_rows or (t.group_ids is null and queen.job_partition_is_v1(p.id))
        offset 0
    ) as j on true
    cross join lateral (
        select x.pending, least(t.leased + coalesce(j.running, 0), x.pending) as processing
        from (
            select greatest(p.last_offset - t.wanted + 1, 0) + coalesce(j.pending, 0) as pending
        ) as x
    ) as n
    offset 0;
$$;
