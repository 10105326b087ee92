-- messages_partitions_v1: the partitions of a queue that may hold messages of a status, last
-- written first.
--
-- Parameters: p_partition, p_status  '' = all; p_since  of last_write_at
-- Algorithm:  leases, retries and usually pending messages are only in active partitions, and the
--             catalog knows the others that have dead letters. Any other listing follows an index,
--             so its reader may stop early.
-- Tables:     log_partitions, log_catalog, those of shown_active_v1 and queue_idle_v1 (read)
-- Locks:      none
create or replace function queen.messages_partitions_v1(
    p_queue_id uuid, p_partition text, p_status text, p_since timestamptz
)
returns setof queen.log_partitions
language sql stable
as $$
    with choice as materialized (
        select p_partition <> ''
        or p_status in ('processing', 'retrying', 'dead_letter')
        or (p_status = 'pending'
            and (select i.pending = 0 from queen.queue_idle_v1(p_queue_id) as i)) as few
    ) (
        select p.*
        from (
            select k.id
            from queen.partitions_named_v1(p_queue_id, p_partition) as k (id)
            union
            select a.id
            from queen.shown_active_v1(p_queue_id) as a
            where p_partition = ''
            union
            select k.id
            from queen.log_catalog k
            where p_partition = ''
              and p_status = 'dead_letter'
              and k.queue_id = p_queue_id
              and k.dead > 0
        ) as chosen
        cross join lateral queen.log_partition_v1(chosen.id) as p
        where (select few from choice) and p.last_write_at >= p_since
        order by p.last_write_at desc
    )
    union all
    (
        select p.*
        from queen.log_partitions p
        where not (select few from choice)
          and p.queue_id = p_queue_id
          and p.last_write_at >= p_since
        order by p.last_write_at desc
    );
$$;
