-- ephemeral_finish_v1: ends a group's work on messages, and deletes those that no other group
-- needs.
--
-- Parameters: p_exhausted  how many of them used up their retries
-- Algorithm:  one message at a time. With `seq = any (...)`, a plan made on an empty table reads
--             the whole queue.
-- Tables:     ephemeral_leases, ephemeral_messages (delete), ephemeral_queues (update),
--             ephemeral_cursors (read)
-- Locks:      the caller holds the queue's row
create or replace function queen.ephemeral_finish_v1(
    p_id uuid, p_group text, p_seqs bigint[], p_exhausted int
)
returns void
language plpgsql strict
as $$
declare
    v_seq bigint;
    v_size int;
    v_messages int := 0;
    v_bytes bigint := 0;
begin
    foreach v_seq in array p_seqs loop
        delete from queen.ephemeral_leases l
        where l.queue_id = p_id and l.seq = v_seq and l.consumer_group = p_group;
        delete from queen.ephemeral_messages m
        where m.queue_id = p_id
          and m.seq = v_seq
          and not exists (
              select 1
              from queen.ephemeral_leases l
              where l.queue_id = p_id and l.seq = v_seq
          )
          and v_seq <= all (
              select r.delivered from queen.ephemeral_readers_v1(p_id, m.partition) as r
          )
        returning m.bytes
        into v_size;
        if found then
            v_messages := v_messages + 1;
            v_bytes := v_bytes + v_size;
        end if;
    end loop;
    update queen.ephemeral_queues q
    set length = q.length - v_messages,
        bytes = q.bytes - v_bytes,
        dropped_retry = q.dropped_retry + p_exhausted
    where q.id = p_id;
end
$$;
