-- ephemeral_ready_v1: the oldest messages that a group can receive now: those to redeliver, and new
-- ones.
--
-- Parameters: p_partition  '' = any
--             p_delivered  ephemeral_delivered_v1 of that partition
-- Tables:     ephemeral_messages, ephemeral_leases, ephemeral_cursors (read)
-- Locks:      none
create or replace function queen.ephemeral_ready_v1(
    p_id uuid, p_group text, p_partition text, p_delivered bigint, p_now timestamptz, p_limit int
)
returns table (seq bigint, attempts int, bytes int, created_at timestamptz)
language sql stable
as $$
    (
        select m.seq, l.attempts + 1, m.bytes, m.created_at
        from queen.ephemeral_leases l
        cross join lateral (
            select *
            from queen.ephemeral_messages x
            where x.queue_id = p_id and x.seq = l.seq
            limit 1
        ) as m
        where l.queue_id = p_id
          and l.consumer_group = p_group
          and l.expires_at <= p_now
          and p_partition in ('', m.partition)
    )
    union all
    (
        select m.seq, 0, m.bytes, m.created_at
        from queen.ephemeral_messages m
        where p_partition <> ''
          and m.partition = p_partition
          and m.queue_id = p_id
          and m.seq > p_delivered
        order by m.seq
        limit p_limit
    )
    union all
    (
        select m.seq, 0, m.bytes, m.created_at
        from queen.ephemeral_messages m
        where p_partition = ''
          and m.queue_id = p_id
          and m.seq > p_delivered
          and m.seq > (
              select d.seq from queen.ephemeral_delivered_v1(p_id, p_group, m.partition) as d
          )
        order by m.seq
        limit p_limit
    )
    order by 1
    limit p_limit;
$$;
