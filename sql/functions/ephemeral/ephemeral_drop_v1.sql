-- ephemeral_drop_v1: drops a queue's oldest messages, up to p_upto, whether or not they were
-- consumed.
--
-- Parameters: p_cause  bounds or ttl
-- Tables:     ephemeral_messages, ephemeral_leases (delete), ephemeral_cursors, ephemeral_queues
--             (update)
-- Locks:      the caller holds the queue's row
create or replace function queen.ephemeral_drop_v1(p_id uuid, p_upto bigint, p_cause text)
returns void
language plpgsql
as $$
begin
    with gone as (
        delete from queen.ephemeral_messages m
        where m.queue_id = p_id and m.seq <= p_upto
        returning m.seq, m.partition, m.bytes
    ), missed as (
        update queen.ephemeral_cursors c
        set skipped = c.skipped + s.messages
        from (
            select r.consumer_group, r.partition, count(*) as messages
            from gone g
            join lateral queen.ephemeral_readers_v1(p_id, g.partition) as r on r.delivered < g.seq
            group by 1, 2
        ) as s
        where c.queue_id = p_id
          and c.partition = s.partition
          and c.consumer_group = s.consumer_group
    )
    update queen.ephemeral_queues q
    set length = q.length - t.messages,
        bytes = q.bytes - t.bytes,
        dropped_bounds = q.dropped_bounds + case p_cause when 'bounds' then t.messages else 0 end,
        dropped_ttl = q.dropped_ttl + case p_cause when 'ttl' then t.messages else 0 end
    from (select count(*) as messages, sum(g.bytes) as bytes from gone g) as t
    where q.id = p_id and t.messages > 0;
end
$$;
