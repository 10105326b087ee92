-- retry_schedule_v1: sets the timer that delivers a copy of a message to one group.
--
-- Parameters: p_partition  the message's, or a retry partition of it
--             p_origin     where it was pushed, as "<partition id>:<offset>"
--             p_txn .. p_blob  the copy, as for log_timers_apply_v1
-- Tables:     log_timers (insert)
-- Locks:      none. The key is new, so the caller may hold a cursor.
create or replace function queen.retry_schedule_v1(p_queue text, p_group_id bigint, p_partition text, p_origin text,
                                                   p_at timestamptz, p_txn bytea, p_message_id uuid, p_hash bytea, p_blob bytea)
returns void
language plpgsql
as $$
declare
    c_prefix constant text := queen.retry_prefix_v1(p_group_id);
begin
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob, created_at, updated_at)
    values (p_queue, c_prefix || p_origin || ':' || queen.uuid_v7_v1(), c_prefix || queen.retry_source_v1(p_partition), p_at, p_at,
            p_txn, p_message_id, p_hash, p_blob, now(), now());
end
$$;
