-- group_seek_preview_v1: what a seek would do.
--
-- Parameters: p_group, p_queue; p_partition  '' = all; p_moment  NULL = the end
-- Returns:    the answer of a seek with dryRun, as text; NULL = no such queue or partition
-- Tables:     queues, log_partitions, log_consumers, log_segments (read)
-- Locks:      none
create or replace function queen.group_seek_preview_v1(p_group text, p_queue text, p_partition text,
                                                       p_moment timestamptz)
returns text
language sql
as $$
    with moves as materialized (
        select greatest(queen.group_seek_target_v1(p, p_moment), p.log_start - 1)
                   - greatest(c.committed, p.log_start - 1) as forward,
               queen.lease_is_live_v1(c, now()) as leased, c.partition_id is null as is_new
        from queen.queues q
        join queen.log_partitions p on p.queue_id = q.id
        left join queen.log_consumers c on c.partition_id = p.id and c.consumer_group = p_group
        where q.name = p_queue and (p_partition = '' or p.name = p_partition)
    )
    select json_build_object('success', true, 'dryRun', true, 'partitions', count(*),
                             'skipped', sum(greatest(m.forward, 0)), 'redelivered', sum(greatest(-m.forward, 0)),
                             'leases', count(*) filter (where m.leased),
                             'newCursors', count(*) filter (where m.is_new))::text
    from moves m
    having count(*) > 0;
$$;
