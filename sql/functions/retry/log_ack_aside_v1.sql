-- log_ack_aside_v1: an ack with nacks under retryMode "later": they step aside, and the cursor passes them.
--
-- Parameters: p_cursor  locked, with the batch; p_from  its first open offset
--             p_worker, p_hashes, p_statuses, p_nacks  of log_ack_by_hash_v1; p_offsets  of log_ack_resolve_v1
-- Returns:    NULL if the first nack is a retry without a delay, which ends the lease as in any queue. Otherwise
--             {"ok":false,"needs":{"limit","attempt","messages":[{"off","status"[,"hash"]}]}}: nothing has
--             changed; call again with the messages' copies as "asides" (ack_aside.h). Or {"off","acked","dlqHashes"}.
-- Algorithm:  as in any queue, only a completion below the first nack stands for the messages before it. Any other
--             message that the cursor passes unnamed steps aside too, without a pause or a failure.
--             A copy with a blob gets a timer, whose pause is up to a quarter longer than retry_pause_v1, so that
--             jobs which failed together do not return together. Any other becomes a dead letter or is dropped.
-- Tables:     log_consumers (update), log_partitions, log_groups (read), log_failures (insert), those of
--             retry_schedule_v1, dlq_insert_v1 and log_passed_range_add_v1
-- Locks:      those of dlq_insert_v1
create or replace function queen.log_ack_aside_v1(p_cursor queen.log_consumers, p_queue queen.queues, p_from bigint, p_worker text,
                                                  p_hashes bytea[], p_statuses text[], p_offsets bigint[], p_nacks jsonb,
                                                  p_now timestamptz)
returns jsonb
language plpgsql
as $$
declare
    c_delays constant jsonb := coalesce(p_nacks -> 'delays', '{}');
    c_partition constant queen.log_partitions := (select p from queen.log_partition_v1(p_cursor.partition_id) as p); -- inlined, so planned once
    c_group_id constant bigint := queen.log_group_id_v1(p_queue.id, p_cursor.consumer_group);
    v_messages jsonb;
    v_first bigint;      -- the lowest nack
    v_done bigint;       -- the highest completed message below it
    v_upto bigint;
    v_message record;
    v_signal text := 'aside';
    v_dead text[] := '{}';
begin
    with items as (
        select distinct on (u.off) u.off, u.status, encode(u.hash, 'hex') as hash
        from unnest(p_hashes, p_statuses, p_offsets) as u (hash, status, off)
        where u.off <= p_cursor.batch_end
        order by u.off, array_position('{dlq,failed,retry,completed}', u.status)
    ), counted as (
        select i.* from items i
        where (i.off < (select min(r.off) from items r where r.status = 'retry' and not c_delays ? r.hash)) is not false
    ), span as (
        select min(c.off) filter (where c.status <> 'completed') as first, max(c.off) as upto,
               coalesce(max(c.off) filter (where c.off < (select min(n.off) from counted n where n.status <> 'completed')), p_from - 1) as done
        from counted c
    )
    select s.first, s.done, s.upto,
           (select coalesce(jsonb_agg(jsonb_strip_nulls(to_jsonb(m)) order by m.off), '[]')
            from (select c.off, c.status, c.hash from counted c where c.status <> 'completed'
                  union all
                  select o.off, 'retry', null
                  from (select generate_series(s.done + 1, s.upto) except select c.off from counted c) as o (off)) as m
            where m.off >= c_partition.log_start) -- retention has deleted the others, so no retry follows
    into v_first, v_done, v_upto, v_messages
    from span s;
    if v_first is null then
        return null;
    end if;
    if exists (select m -> 'off' from jsonb_array_elements(v_messages) as m
               except select a -> 'off' from jsonb_array_elements(p_nacks -> 'asides') as a) then
        return jsonb_build_object('ok', false, 'needs', jsonb_build_object(
            'limit', p_queue.retry_limit, 'attempt', p_cursor.attempt_count, 'messages', v_messages));
    end if;

    for v_message in
        select m.off, m.status, m.hash as named, a.failures, a.origin, a.error, a.id, decode(a.txn, 'base64') as txn,
               decode(a.hash, 'base64') as hash, decode(a.blob, 'base64') as blob, decode(a.payload, 'base64') as payload
        from jsonb_to_recordset(v_messages) as m (off bigint, status text, hash text)
        full join jsonb_to_recordset(p_nacks -> 'asides') -- never a nested loop
             as a (off bigint, failures int, origin text, error text, id uuid, txn text, hash text, blob text, payload text) using (off)
        order by m.off
    loop
        exit when v_message.off is null;
        if v_message.blob is not null then
            perform queen.retry_schedule_v1(
                p_queue.name, c_group_id, c_partition.name, v_message.origin,
                p_now + case when c_delays ? v_message.named then make_interval(secs => (c_delays -> v_message.named)::float8)
                             when v_message.status = 'retry' then interval '0'
                             else queen.retry_pause_v1(p_queue, v_message.failures) * (1 + random() / 4) end,
                v_message.txn, v_message.id, v_message.hash, v_message.blob);
        elsif v_message.status = 'dlq' or p_queue.dead_letter_queue or p_queue.dlq_after_max_retries then
            perform queen.dlq_insert_v1(p_cursor, v_message.off, v_message.error, v_message.failures, v_message.id,
                                        v_message.txn, v_message.payload);
            v_dead := v_dead || v_message.named;
            v_signal := case when v_message.off = v_first then 'dlq' else v_signal end;
        else
            insert into queen.log_failures values (p_cursor.partition_id);
        end if;
    end loop;

    if v_done - p_from + 1 > (select count(distinct o) from unnest(p_offsets) as o where o <= v_done)
       and queen.lease_is_live_v1(p_cursor, p_now) then
        perform queen.log_passed_range_add_v1(p_cursor.partition_id, p_cursor.consumer_group, p_cursor.worker_id,
                                              p_cursor.lease_expires_at, p_from, v_done, (select string_agg(h, '') from unnest(p_hashes) as h));
    end if;
    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
         batch_retry_count, attempt_offset, attempt_count, total_consumed, released_worker, released_from, released_end,
         released_upto, released_signal, released_offset)
        = (select * from queen.cursor_released_v1(p_cursor, p_now, p_worker, p_from, v_upto, v_upto - p_cursor.committed, v_signal, v_first)),
        last_change = nextval('queen.log_cursor_changes'), last_error = queen.nack_error_v1(c.last_error, v_upto),
        generation = greatest(c.generation, c.total_consumed / 32)
    where c.partition_id = p_cursor.partition_id and c.consumer_group = p_cursor.consumer_group and c.generation = p_cursor.generation;
    return jsonb_build_object('off', v_upto, 'acked', v_upto - p_cursor.committed, 'dlqHashes', array_remove(v_dead, null));
end
$$;
