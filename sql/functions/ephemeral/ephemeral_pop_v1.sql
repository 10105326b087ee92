-- ephemeral_pop_v1: subscribes a group and delivers its oldest messages, up to p_batch or about 64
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
create or replace function queen.ephemeral_pop_v1(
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
    insert into queen.ephemeral_cursors (queue_id, partition, consumer_group)
    values (c_id, p_partition, p_group)
    on conflict (queue_id, partition, consumer_group)
    do update
    set used_at = excluded.used_at;
    perform queen.ephemeral_finish_v1(c_id, p_group, array_agg(l.seq), count(*)::int)
    from queen.ephemeral_leases l
    where l.queue_id = c_id
      and l.consumer_group = p_group
      and l.expires_at <= c_now
      and l.attempts + 1 >= (c_options -> 'retryLimit')::int;

    select d.seq
    into v_delivered
    from queen.ephemeral_delivered_v1(c_id, p_group, p_partition) as d;
    select array_agg(r.seq order by r.seq), array_agg(r.attempts order by r.seq), min(r.created_at)
    into v_seqs, v_attempts, v_oldest
    from (
        select x.*, sum(x.bytes) over (order by x.seq) - x.bytes as bytes_before
        from queen.ephemeral_ready_v1(c_id, p_group, p_partition, v_delivered, c_now, p_batch) as x
    ) as r
    where r.bytes_before < 64 << 20;
    if v_seqs is null then
        return;
    end if;
    wait_ms := ceil(c_window_ms - extract(epoch from c_now - v_oldest) * 1000);
    if p_may_wait
        and cardinality(v_seqs) < least(p_batch, c_window_count)
        and coalesce(wait_ms > 0, c_window_count is not null)
    then
        return next;
        return;
    end if;

    select encode(substr(m.head, 2), 'hex')
    into missing_key
    from unnest(v_seqs) as u (seq)
    cross join lateral (
        select substr(x.payload, 1, 9) as head
        from queen.ephemeral_messages x
        where x.queue_id = c_id and x.seq = u.seq
        limit 1
    ) as m
    where substr(m.head, 1, 1) = e'\\x01' and substr(m.head, 2) <> all (p_key_ids)
    limit 1;
    if found then
        return next;
        return;
    end if;

    return query
    select concat_ws(':', 'e', c_id, m.partition, m.seq),
           m.partition, u.attempts + 1, m.payload, null::bigint, null::text
    from unnest(v_seqs, v_attempts) as u (seq, attempts)
    cross join lateral (
        select *
        from queen.ephemeral_messages x
        where x.queue_id = c_id and x.seq = u.seq
        limit 1
    ) as m
    order by u.seq;
    update queen.ephemeral_cursors c
    set delivered = greatest(c.delivered, v_seqs[cardinality(v_seqs)])
    where c.queue_id = c_id and c.partition = p_partition and c.consumer_group = p_group;
    if p_auto_ack then
        perform queen.ephemeral_finish_v1(c_id, p_group, v_seqs, 0);
    else
        insert into queen.ephemeral_leases (queue_id, seq, consumer_group, attempts, expires_at)
        select c_id, u.seq, p_group, u.attempts,
               c_now + make_interval(secs => (c_options -> 'leaseSeconds')::int)
        from unnest(v_seqs, v_attempts) as u (seq, attempts)
        on conflict (queue_id, seq, consumer_group)
        do update
        set attempts = excluded.attempts, expires_at = excluded.expires_at;
    end if;
end
$$;
