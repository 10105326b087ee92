-- ephemeral_depth_v1: answers GET /api/v1/ephemeral/queues/:queue/depth. Pending means not
-- completed.
--
-- Parameters: p_group  '' = count every message that the queue holds
-- Returns:    NULL for an unknown queue
-- Tables:     all of the ephemeral queues (read)
-- Locks:      none
create or replace function queen.ephemeral_depth_v1(p_name text, p_group text)
returns text
language sql stable
as $$
    with queue as (
        select (select q.id from queen.ephemeral_queues q where q.name = p_name) as id
    ), held as (
        select m.queue_id, m.seq, m.partition, m.bytes
        from queen.ephemeral_messages m
        where m.queue_id = (table queue)
    ), leased as (
        select l.seq, l.consumer_group
        from queen.ephemeral_leases l
        where l.queue_id = (table queue)
    ), partitions as (
        select m.partition,
               sum(m.bytes) as bytes,
               count(*)
                   filter (
                       where m.seq > d.seq
                         or m.seq in (
                             select l.seq from leased l where l.consumer_group = p_group
                         )) as pending
        from held m
        cross join lateral queen.ephemeral_delivered_v1(m.queue_id, p_group, m.partition) as d
        group by m.partition
    ), groups as (
        select g.name as "group", sum(g.pending) as pending, sum(g.skipped) as skipped
        from (
            select c.consumer_group, 0, c.skipped
            from queen.ephemeral_cursors c
            where c.queue_id = (table queue)
            union all
            select l.consumer_group, 1, 0
            from leased l
            union all
            select r.consumer_group, 1, 0
            from held m
            join lateral queen.ephemeral_readers_v1(m.queue_id, m.partition) as r
                on r.delivered < m.seq
        ) as g (name, pending, skipped)
        group by g.name
    )
    select (
        select json_build_object(
            'queue', queen.name_plain_v1(p_name),
            'group', nullif(p_group, ''),
            'tier', n.tier,
            'pending', coalesce(sum(p.pending), 0),
            'partitionsPending', count(*) filter (where p.pending > 0),
            'bytes', coalesce(sum(p.bytes), 0),
            'partitions', coalesce(json_agg(p order by p.partition), '[]'),
            'groups', (select coalesce(json_agg(g order by g."group"), '[]') from groups g))::text
        from partitions p
    )
    from queen.ephemeral_names_v1() as n
    where n.name = p_name;
$$;
