-- ephemeral_pop_v2: subscribes a group and delivers its oldest messages, up to p_batch or about 64
-- MiB.
--
-- Parameters: p_partition  '' = any
--             p_may_wait   the caller can come back, so windowBuffer applies
--             p_key_ids    the encryption keys that the caller has (app/log/cipher.h)
-- Returns:    the messages; or, while a window is open, one row with only the time left (NULL = no
--             limit); or one row with only the id of a key that the caller lacks, and nothing is
--             delivered
-- Tables:     ephemeral_cursors, ephemeral_leases (insert, update), those of ephemeral_open_v1 and
--             ephemeral_finish_v1
-- Locks:      the queue's row
create or replace function queen.ephemeral_pop_v2(
    p_name text,
    p_partition text,
    p_group text,
    p_batch int,
    p_auto_ack boolean,
    p_may_wait boolean,
    p_key_ids bytea[]
)
returns table (
    id text, partition text, attempts int, payload bytea, wait_ms bigint, missing_key text
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_options constant jsonb := queen.ephemeral_options_v1(p_name);
    c_id constant uuid := queen.ephemeral_open_v1(p_name, c_options);
    c_now constant timestamptz := clock_timestamp();
    c_window_ms constant int := nullif((c_options #> '{windowBuffer,ms}')::int, 0);
    c_window_count constant int := nullif((c_options #> '{windowBuffer,count}')::int, 0);
    v_delivered bigint;
    v_seqs bigint[];
    v_attempts int[];
    v_oldest timestamptz;
begin
    -- 1. Subscribe the group, and finish the messages whose last allowed lease has expired.
    insert into queen.ephemeral_cursors (queue_id, partition, consumer_group)
    values (c_id, p_partition, p_group)
    on conflict (queue_id, partition, consumer_group)
    do update
    set used_at = excluded.used_at;
    perform queen.ephemeral_finish_v1(c_id, p_group, array_agg(lease.seq), count(*)::int)
    from queen.ephemeral_leases lease
    where lease.queue_id = c_id
      and lease.consumer_group = p_group
      and lease.expires_at <= c_now
      and lease.attempts + 1 >= (c_options -> 'retryLimit')::int;

    -- 2. Choose the oldest ready messages.
    select delivered.seq
    into v_delivered
    from queen.ephemeral_delivered_v1(c_id, p_group, p_partition) as delivered;
    select array_agg(batch.seq order by batch.seq),
           array_agg(batch.attempts order by batch.seq),
           min(batch.created_at)
    into v_seqs, v_attempts, v_oldest
    from (
        select ready.*, sum(ready.bytes) over (order by ready.seq) - ready.bytes as bytes_before
        from queen.ephemeral_ready_v1(
            c_id, p_group, p_partition, v_delivered, c_now, p_batch) as ready
    ) as batch
    where batch.bytes_before < 64 << 20;
    if v_seqs is null then
        return;
    end if;

    -- 3. While the window is open, return only the time that is left.
    wait_ms := ceil(c_window_ms - extract(epoch from c_now - v_oldest) * 1000);
    if p_may_wait
        and cardinality(v_seqs) < least(p_batch, c_window_count)
        and coalesce(wait_ms > 0, c_window_count is not null)
    then
        return next;
        return;
    end if;

    -- 4. If a message is encrypted with a key that the caller lacks, return only that key's id.
    select encode(substr(message.head, 2), 'hex')
    into missing_key
    from unnest(v_seqs) as chosen (seq)
    cross join lateral (
        select substr(ephemeral_messages.payload, 1, 9) as head
        from queen.ephemeral_messages
        where ephemeral_messages.queue_id = c_id and ephemeral_messages.seq = chosen.seq
        limit 1
    ) as message
    where substr(message.head, 1, 1) = e'\\x01' and substr(message.head, 2) <> all (p_key_ids)
    limit 1;
    if found then
        return next;
        return;
    end if;

    -- 5. Deliver the messages.
    return query
    select concat_ws(':', 'e', c_id, message.partition, message.seq) as id,
           message.partition,
           chosen.attempts + 1 as attempts,
           message.payload,
           null::bigint as wait_ms,
           null::text as missing_key
    from unnest(v_seqs, v_attempts) as chosen (seq, attempts)
    cross join lateral (
        select *
        from queen.ephemeral_messages
        where ephemeral_messages.queue_id = c_id and ephemeral_messages.seq = chosen.seq
        limit 1
    ) as message
    order by chosen.seq;

    -- 6. Move the cursor, and finish or lease the messages.
    update queen.ephemeral_cursors consumer
    set delivered = greatest(consumer.delivered, v_seqs[cardinality(v_seqs)])
    where consumer.queue_id = c_id
      and consumer.partition = p_partition
      and consumer.consumer_group = p_group;
    if p_auto_ack then
        perform queen.ephemeral_finish_v1(c_id, p_group, v_seqs, p_exhausted => 0);
    else
        insert into queen.ephemeral_leases (queue_id, seq, consumer_group, attempts, expires_at)
        select c_id, chosen.seq, p_group, chosen.attempts,
               c_now + make_interval(secs => (c_options -> 'leaseSeconds')::int)
        from unnest(v_seqs, v_attempts) as chosen (seq, attempts)
        on conflict (queue_id, seq, consumer_group)
        do update
        set attempts = excluded.attempts, expires_at = excluded.expires_at;
    end if;
end
$$;
