-- dlq_insert_v1: stores one dead letter of a cursor's group. The caller holds the cursor, and moves it.
--
-- Parameters: p_message_id, p_txn, p_payload  the snapshot; NULL when the message cannot be read
--             p_id, p_created_at  NULL = a new id, and the time of the message's segment
-- Returns:    the dead letter's id
-- Algorithm:  a retry is filed where its message was pushed, unless that partition is gone. The place ends its
--             attributes (app/log/retry.h).
-- Tables:     log_dlq, log_failures (insert), log_catalog, log_segments (read)
-- Locks:      for a retry, the log_catalog row of that partition KEY SHARE SKIP LOCKED
create or replace function queen.dlq_insert_v1(p_cursor queen.log_consumers, p_off bigint, p_error text, p_retries int,
                                               p_message_id uuid, p_txn bytea, p_payload bytea,
                                               inout p_id uuid default null, p_created_at timestamptz default null)
language plpgsql
as $$
declare
    c_origin constant text[] := regexp_match(encode(substring(p_payload from length(p_payload) - 80), 'escape'),
                                             '"origin":"([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}):([0-9]{1,18})"}}\n$');
    v_partition uuid;
begin
    p_id := coalesce(p_id, queen.uuid_v7_v1());
    p_created_at := coalesce(p_created_at, (select s.created_at
                                            from queen.log_segments_at_v1(array[p_cursor.partition_id], array[p_off]) as s));
    if c_origin is not null then
        select o.id into v_partition from queen.log_catalog o, queen.log_catalog_v1(p_cursor.partition_id) as k
        where o.id = c_origin[1]::uuid and o.queue_id = k.queue_id and queen.retry_reader_v1(k.name) is not null
        for key share of o skip locked;
    end if;
    if v_partition is not null then
        p_off := c_origin[2];
        p_created_at := coalesce((select s.created_at from queen.log_segments_at_v1(array[v_partition], array[p_off]) as s), p_created_at);
    end if;
    insert into queen.log_dlq (id, partition_id, consumer_group, "offset", message_id, transaction_id, payload,
                               error, retry_count, failed_at, created_at)
    values (p_id, coalesce(v_partition, p_cursor.partition_id), p_cursor.consumer_group, p_off, p_message_id, p_txn, p_payload,
            p_error, p_retries, clock_timestamp(), p_created_at);
    insert into queen.log_failures values (p_cursor.partition_id);
end
$$;
