-- ephemeral_finish_v1: ends a group's work on messages, and deletes those that no other group needs.
--
-- Parameters: p_exhausted  how many of them used up their retries
-- Tables:     ephemeral_leases, ephemeral_messages (delete), ephemeral_queues (update), ephemeral_cursors (read)
-- Locks:      the caller holds the queue's row
create or replace function queen.ephemeral_finish_v1(p_id uuid, p_group text, p_seqs bigint[], p_exhausted int)
returns void
language plpgsql strict
as $$
begin
    delete from queen.ephemeral_leases l where l.queue_id = p_id and l.seq = any (p_seqs) and l.consumer_group = p_group;
    with gone as (
        delete from queen.ephemeral_messages m
        where m.queue_id = p_id and m.seq = any (p_seqs)
          and (select count(*) from queen.ephemeral_leases l where l.queue_id = p_id and l.seq = m.seq) = 0
          and m.seq <= all (select r.delivered from queen.ephemeral_readers_v1(p_id, m.partition) as r)
        returning m.bytes
    )
    update queen.ephemeral_queues q
    set length = q.length - t.messages, bytes = q.bytes - t.bytes, dropped_retry = q.dropped_retry + p_exhausted
    from (select count(*) as messages, coalesce(sum(g.bytes), 0) as bytes from gone g) as t
    where q.id = p_id;
end
$$;
