-- ephemeral_push_v2: appends messages to a partition, all or none.
--
-- Parameters: p_payloads, p_sizes  aligned: the stored bytes, and the size that counts towards
--                 maxBytes
-- Returns:    NULL, or the error text when the queue is full and its policy is reject
-- Tables:     ephemeral_messages (insert), those of ephemeral_open_v1
-- Locks:      the queue's row
create or replace function queen.ephemeral_push_v2(
    p_name text, p_partition text, p_payloads bytea[], p_sizes int[]
)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_options constant jsonb := queen.ephemeral_options_v1(p_name);
    c_id constant uuid := queen.ephemeral_open_v1(p_name, c_options);
    c_count constant int := cardinality(p_sizes);
    c_bytes constant bigint := (select coalesce(sum(s), 0) from unnest(p_sizes) as s);
    v_last bigint;
    v_excess_length bigint;
    v_excess_bytes bigint;
    v_oldest record;
    v_full boolean;
begin
    select q.last_seq,
           q.length + c_count - (c_options -> 'maxLength')::bigint,
           q.bytes + c_bytes - (c_options -> 'maxBytes')::bigint
    into v_last, v_excess_length, v_excess_bytes
    from queen.ephemeral_queues q
    where q.id = c_id;
    v_full := c_count > 0 and greatest(v_excess_length, v_excess_bytes) > 0;
    if v_full and c_options ->> 'policy' = 'reject' then
        return format(
            'the messages do not fit into the queue: maxLength is %s and maxBytes is %s',
            c_options -> 'maxLength', c_options -> 'maxBytes');
    end if;

    insert into queen.ephemeral_messages (queue_id, seq, partition, bytes, created_at, payload)
    select c_id, v_last + u.ord, p_partition, u.bytes, clock_timestamp(), u.payload
    from unnest(p_payloads, p_sizes) with ordinality as u (payload, bytes, ord);
    update queen.ephemeral_queues q
    set last_seq = v_last + c_count, length = q.length + c_count, bytes = q.bytes + c_bytes
    where q.id = c_id;

    if v_full then
        for v_oldest in
            select m.seq, m.bytes
            from queen.ephemeral_messages m
            where m.queue_id = c_id
            order by m.seq
        loop
            v_excess_length := v_excess_length - 1;
            v_excess_bytes := v_excess_bytes - v_oldest.bytes;
            exit when greatest(v_excess_length, v_excess_bytes) <= 0;
        end loop;
        perform queen.ephemeral_drop_v1(c_id, v_oldest.seq, 'bounds');
    end if;
    return null;
end
$$;
