-- log_push_limited_v1: stores whole push requests if maxSize leaves room for them all and their
-- conditions hold, and otherwise nothing.
--
-- Parameters: p_limit_*   as of queue_demands_v1
--             p_expected  by segment: the offset at which it must begin; NULL = any
--             p_expected_ids  by segment: the id that its partition must have; NULL = any
--             p_previous_offsets, p_previous_ts  as of appends_history_check_v1
--             the others as of log_push_multi_v1
-- Returns:    the rows of log_push_multi_v1, or none if there is no room. If any row has
--             duplicates, no segment was stored: the rest of a request must not be left to a later
--             call, which may find the queue full. Nor was any stored if a row has the status 4:
--             its segment would have begun at base_offset, which is not the expected one, or
--             its partition has another id. The latter outranks duplicates. So does the status 5:
--             the log has lost the record that the segment's writer has read last.
-- Algorithm:  a repeat waits for the try before it and reads its outcome, as in
--             log_transaction_call_v3.
-- Tables:     request_outcomes (read, insert), those of queue_room_take_v1, log_push_multi_v1 and
--             appends_history_check_v1
-- Locks, in order: advisory (request id), those of queue_room_take_v1, those of log_push_multi_v1
create or replace function queen.log_push_limited_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_retry boolean,
    p_tell int,
    p_limit_queues text[],
    p_limit_counts int[],
    p_limit_requests int[],
    p_limit_acked_by int[],
    p_expected bigint[],
    p_expected_ids uuid[],
    p_previous_offsets bigint[],
    p_previous_ts timestamptz[]
)
returns setof queen.push_result
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_queued constant int := 1;
    c_conflict constant int := 4;
    c_history_changed constant int := 5;
    v_changed int[]; -- segments
    v_recorded boolean; -- whether an earlier try stored them; NULL = none has committed
    v_stored boolean;
    v_row queen.push_result;
begin
    perform pg_advisory_xact_lock(hashtextextended('queen.request/' || p_request_id, 42));
    if p_retry then
        select o.outcome::boolean
        into v_recorded
        from queen.request_outcomes o
        where o.request_id = p_request_id;
    end if;
    v_stored := coalesce( -- outside the block, so that a new count outlasts a refusal
        v_recorded,
        queen.queue_room_take_v1(
            p_limit_queues, p_limit_counts, p_limit_requests, '{}', p_limit_acked_by));
    if v_recorded is null and 0 <= any (p_previous_offsets) then
        v_changed := queen.appends_history_check_v1(
            p_segments.queues, p_segments.partitions, p_previous_offsets, p_previous_ts);
    end if;
    begin
        if v_stored then
            for v_row in
                select *
                from queen.log_push_multi_v1(
                    p_segments, p_blobs, p_request_id, v_recorded is true, p_tell)
            loop
                if v_row.ordinal = any (v_changed) then
                    v_row.status := c_history_changed;
                elsif v_row.partition_id <> p_expected_ids[v_row.ordinal]
                    or (v_row.status = c_queued and v_row.base_offset <> p_expected[v_row.ordinal])
                then
                    v_row.status := c_conflict;
                end if;
                v_stored := v_stored and v_row.status = c_queued;
                return next v_row;
            end loop;
        end if;
        if not v_stored then
            raise sqlstate 'QT001';
        end if;
    exception when sqlstate 'QT001'
    then -- rolls back; the rows that were returned stay
        if v_row.status is not null or v_recorded is not null then
            perform queen.await_standby_v1();
        end if;
    end;
    if v_recorded is null and (v_stored or p_retry) then
        insert into queen.request_outcomes (request_id, outcome)
        values (p_request_id, to_jsonb(v_stored));
    end if;
end
$$;
