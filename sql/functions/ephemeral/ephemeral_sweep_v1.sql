-- ephemeral_sweep_v1: one step of upkeep. It deletes idle queues that were never declared, expired
-- messages, and idle subscriptions to an empty partition.
--
-- Parameters: p_limit   most queues of each kind
--             p_idle_s  0 = nothing is ever idle
-- Returns:    the number of queues deleted
-- Tables:     all of the ephemeral queues
-- Locks:      queue and cursor rows FOR UPDATE SKIP LOCKED
create or replace function queen.ephemeral_sweep_v1(p_limit int, p_idle_s int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_idle_before constant timestamptz := now() - make_interval(secs => nullif(p_idle_s, 0));
    v_queue record;
    v_deleted bigint;
begin
    delete from queen.ephemeral_queues q
    where q.id in (
              select x.id
              from queen.ephemeral_queues x
              where x.used_at < c_idle_before
                and not exists (select 1 from queen.ephemeral_declarations d where d.name = x.name)
              limit p_limit
              for update skip locked
          );
    get diagnostics v_deleted = row_count;

    for v_queue in
        select q.id, d.options
        from queen.ephemeral_declarations d
        join queen.ephemeral_queues q using (name)
        where (d.options -> 'ttlSeconds')::int > 0
          and (
              select m.created_at
              from queen.ephemeral_messages m
              where m.queue_id = q.id
              order by m.seq
              limit 1
          ) <= now() - make_interval(secs => (d.options -> 'ttlSeconds')::int)
        limit p_limit
        for update of q skip locked
    loop
        perform queen.ephemeral_expire_v1(v_queue.id, v_queue.options);
    end loop;

    delete from queen.ephemeral_cursors c
    where (c.queue_id, c.partition, c.consumer_group) in (
              select x.queue_id, x.partition, x.consumer_group
              from queen.ephemeral_cursors x
              where x.partition <> ''
                and x.used_at < c_idle_before
                and not exists (
                    select 1
                    from queen.ephemeral_messages m
                    where m.partition = x.partition and m.queue_id = x.queue_id
                )
              for update skip locked
          );
    return v_deleted;
end
$$;
