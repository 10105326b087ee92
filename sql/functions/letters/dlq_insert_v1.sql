-- dlq_insert_v1: stores one dead letter of a cursor's group. The caller holds the cursor, and moves
-- it.
--
-- Parameters: p_message_id, p_txn, p_payload  the snapshot; NULL when the message cannot be read
--             p_id, p_created_at  NULL = a new id, and the time of the message's segment
--             p_attempts  its deliveries; NULL = one more than p_retries
-- Returns:    the dead letter's id
-- Algorithm:  it replaces a rewound dead letter of the same job. That of a filtered group is
--             stored in the source, like any other.
-- Tables:     log_dlq (insert, delete), log_failures (insert), log_segments (read)
-- Locks:      that dead letter FOR UPDATE SKIP LOCKED
create or replace function queen.dlq_insert_v1(
    p_cursor queen.log_consumers,
    p_off bigint,
    p_error text,
    p_retries int,
    p_message_id uuid,
    p_txn bytea,
    p_payload bytea,
    inout p_id uuid default null,
    p_created_at timestamptz default null,
    p_attempts int default null
)
language plpgsql
as $$
declare
    c_shown constant record := queen.message_shown_v1(p_cursor.partition_id, p_off);
begin
    p_id := coalesce(p_id, queen.uuid_v7_v1());
    p_created_at := coalesce(
        p_created_at,
        (
            select s.created_at
            from queen.log_segments_at_v1(array[p_cursor.partition_id], array[p_off]) as s
        ));
    if p_payload is not null and queen.job_letters_are_rewound_v1() then
        delete from queen.log_dlq d
        where d.id = any (array(
                      select x.id
                      from queen.log_dlq x
                      where x.partition_id = p_cursor.partition_id
                        and x."offset" = p_off
                        and (x.consumer_group = p_cursor.consumer_group
                             and x.rewound_for is not null) is true
                      order by x."offset"
                      for update skip locked
                  ));
    end if;
    insert into queen.log_dlq (
        id, partition_id, consumer_group, "offset", message_id, transaction_id, payload, error,
        retry_count, failed_at, created_at, attempts, lease_id)
    values (p_id, c_shown.partition_id, p_cursor.consumer_group, c_shown."offset", p_message_id,
            p_txn, p_payload, p_error, p_retries, clock_timestamp(), p_created_at, p_attempts,
            case when queen.job_partition_is_v1(p_cursor.partition_id) then p_cursor.worker_id end);
    insert into queen.log_failures values (p_cursor.partition_id);
end
$$;
