-- transaction_head_v2: files the dead letter at the head of a cursor, unless that message was
-- dropped, and settles the messages behind it (ack_behind_v1).
--
-- Parameters: p_answer  of log_ack_by_hash_v1
-- Returns:    as transaction_letters_v2
-- Raises:     QT002, as of log_transaction_acks_v2
-- Tables:     log_consumers (update), log_failures, count_changes (insert), log_groups (read),
--             those of log_dlq_head_v1 and dlq_insert_v1
-- Locks:      those of log_dlq_head_v1
create or replace function queen.transaction_head_v2(
    p_ack queen.cursor_acks, p_answer jsonb, p_snapshots queen.letter_snapshot[]
)
returns jsonb
language plpgsql
as $$
declare
    c_head constant bigint := p_answer ->> 'off';
    c_upto constant bigint := p_answer -> 'behind' ->> 'upto';
    v_letters jsonb := coalesce(p_answer -> 'behind' -> 'letters', '[]');
    c_dropped constant bigint[] := array(
        select jsonb_array_elements(p_answer -> 'behind' -> 'dropped')::bigint
    );
    c_failed constant int := jsonb_array_length(v_letters) + cardinality(c_dropped);
    v_missing jsonb;
    v_found int[]; -- places in p_snapshots, by offset
    v_retries int[];
    v_dead queen.letter_snapshot;
    v_cursor queen.log_consumers;
begin
    -- 1. Find the snapshot of each dead letter.
    if p_answer -> 'dlq' = 'true' then
        v_letters := v_letters
            || jsonb_build_object('off', c_head, 'hash', p_answer -> 'dlqHashes' -> 0);
    end if;
    with matched as materialized (
        select letter.*, n
        from jsonb_to_recordset(v_letters) as letter (off bigint, hash text, retries int)
        -- Unnest would copy every payload. A full join is never a nested loop.
        full join generate_series(1, cardinality(p_snapshots)) as n
            on p_snapshots[n].place = p_ack.place and p_snapshots[n].offset = letter.off
    )
    select jsonb_agg(
               jsonb_build_object('ack', p_ack.place - 1, 'off', off, 'hash', hash) order by off)
               filter (where n is null),
           array_agg(n order by off),
           array_agg(retries order by off)
    into v_missing, v_found, v_retries
    from matched
    where off is not null;
    if v_missing is not null then
        return v_missing;
    end if;

    -- 2. File them. Filing the head ends the lease.
    select * into v_cursor from queen.log_cursor_v1(p_ack.partition_id, p_ack.consumer_group);
    for i in 1 .. coalesce(cardinality(v_found), 0) loop
        v_dead := p_snapshots[v_found[i]];
        if v_dead.offset > c_head then
            perform queen.dlq_insert_v1(
                v_cursor, v_dead.offset, v_dead.error, v_retries[i], v_dead.message_id, v_dead.txn,
                v_dead.payload);
        elsif queen.log_dlq_head_v1(
                p_ack.partition_id, p_ack.consumer_group, p_ack.worker, v_dead.offset,
                v_dead.message_id, v_dead.txn, v_dead.payload, v_dead.error) -> 'ok' <> 'true'
        then
            perform queen.transaction_ack_refuse_v1(p_ack.place, 'invalid');
        end if;
    end loop;

    -- 3. Move the cursor past the messages behind the head.
    if c_upto is not null then
        insert into queen.log_failures
        select p_ack.partition_id
        from unnest(c_dropped);
        insert into queen.count_changes (group_id, failed)
        select reader.id, c_failed
        from queen.log_catalog_v1(p_ack.partition_id) as catalog,
             queen.log_group_v1(catalog.queue_id, p_ack.consumer_group) as reader
        where c_failed > 0;
        update queen.log_consumers consumer
        set committed = c_upto,
            released_upto = c_upto,
            total_consumed = consumer.total_consumed + c_upto - c_head,
            completed = consumer.completed + c_upto - c_head - c_failed,
            last_error = queen.nack_error_v1(consumer.last_error, c_upto),
            shelved = queen.log_unshelve_v1(row(consumer.*))
        where consumer.ctid = (
                  select cursor_row.place
                  from queen.log_cursor_row_v1(p_ack.partition_id, p_ack.consumer_group)
                      as cursor_row
              );
        perform queen.given_up_add_v1(p_ack.partition_id, p_ack.consumer_group, c_dropped)
        where c_dropped <> '{}';
    end if;
    return '[]';
end
$$;
